// This script opens the form of a key in its row of the table. Without it, the links lead to the page of that form.
"use strict";
(() => {
  const tell = name => document.dispatchEvent(new Event(name));
  const read = async answer => new DOMParser().parseFromString(await answer.text(), "text/html");
  const formIn = page => page.querySelector("form[data-value]");

  function show(row, form) {
    row.querySelector(".in-row")?.remove();
    const cell = Object.assign(row.insertCell(), { className: "in-row", colSpan: row.matches(".adding") ? 5 : 4 });
    form.className = "";
    cell.append(document.adoptNode(form));
    row.classList.add("editing");
    tell("concord:forms");
    form.querySelector("[autofocus]")?.focus();
  }

  function close(row) {
    row.querySelector(".in-row").remove();
    row.classList.remove("editing");
    (row.querySelector("[data-edit]") ?? document.querySelector("[data-add]")).focus();
    if (row.matches(".adding")) row.remove();
    tell("concord:changed");
  }

  function cancel(row) {
    row.querySelector("form").reset();
    close(row);
  }

  async function open(control, table) {
    const clicked = control.closest("tr");
    const address = (clicked?.querySelector("[data-edit]") ?? control).href;
    const form = await fetch(address).then(read).then(formIn, () => null);
    // The page itself explains why there is no form, or asks for a sign-in.
    if (!form) return location.assign(address);

    // The fields have ids, so only one form is open. What was typed into the other one is offered again later.
    table.querySelectorAll(".editing").forEach(close);
    show(clicked ?? Object.assign(table.insertRow(0), { className: "adding" }), form);
    const remove = control.matches("[data-remove]") && form.querySelector("[value=remove]");
    // A revert brings back only a published value. So the removal of a drafted one needs a second click.
    if (remove && form.dataset.value === "published") remove.click();
    else if (remove) remove.focus();
  }

  async function save(row, form, submitter) {
    const body = new URLSearchParams(new FormData(form, submitter));
    body.set("in", "row");
    const page = await fetch(form.action, { method: "POST", body }).then(read).catch(() => null);
    const saved = page?.getElementById("saved");
    if (saved) {
      document.getElementById("notes")?.replaceChildren(...saved.querySelectorAll(".note"));
      document.querySelector("#notes .note")?.scrollIntoView({ block: "nearest" });
      tell("concord:forms");
      if (form.isConnected) close(row);
    } else if (page && formIn(page)) {
      show(row, formIn(page));
    } else {
      // The usual way keeps the form through a sign-in or an outage. Its etag makes a repetition harmless.
      form.dataset.native = "yes";
      delete form.dataset.sending;
      form.requestSubmit(submitter);
    }
  }

  // This runs before the framework follows the link.
  document.addEventListener("click", event => {
    if (event.target.matches("[data-cancel]")) return cancel(event.target.closest("tr"));
    const control = event.target.closest("[data-edit], [data-remove], [data-add]");
    const table = document.querySelector("tbody[data-values]");
    if (!control || !table || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    event.stopPropagation();
    open(control, table);
  }, true);

  document.addEventListener("keydown", event => {
    const row = event.key === "Escape" && event.target.closest("tr.editing");
    if (row) cancel(row);
  });

  document.addEventListener("submit", event => {
    const row = event.target.closest("tr.editing");
    if (!row || event.defaultPrevented || event.target.dataset.native) return;
    event.preventDefault();
    save(row, event.target, event.submitter);
  });

  // The page must show what its button publishes, so a tick asks for the new preview at once.
  document.addEventListener("change", ({ target }) => target.matches("[data-submit]") && target.form.requestSubmit());

  // A list is published as a whole, so its rows are ticked together.
  document.addEventListener("change", ({ target }) => {
    if (!target.matches("[data-pick]")) return;
    target.closest("tbody").querySelectorAll("[data-pick]").forEach(box => {
      if (box.dataset.pick === target.dataset.pick) box.checked = target.checked;
    });
  });

  document.addEventListener("change", ({ target }) => {
    if (!target.matches("[data-select-all]")) return;
    target.closest("table").querySelectorAll("tbody [type=checkbox]").forEach(box => box.checked = target.checked);
  });
})();
