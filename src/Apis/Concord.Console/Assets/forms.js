// This script handles what the user types into forms. The forms work without it, but then only the browser keeps what
// was typed.
"use strict";
(() => {
  const each = (selector, act, root = document) => root.querySelectorAll(selector).forEach(act);

  // --- Typed text stays in this tab until the server has it. ---------------------------------------------------------
  // The storage key contains the user. The next user who signs in in this tab must not be offered the text of somebody
  // else.
  const keptAs = form => `concord form ${document.documentElement.dataset.user ?? ""} ${form.dataset.keep}`;
  const typedFields = form => [...form.elements].filter(one => one.name && one.name !== "author" && one.matches("textarea, select, input:not([type=hidden], [type=radio], [name=secret], [data-pick])"));
  // These fields say which version the writer had read. They are kept with the text, because the server needs both to
  // see what others have changed.
  const baseFields = form => [...form.querySelectorAll("[data-base]")];
  const valuesOf = fields => Object.fromEntries(fields.map(one => [one.name, one.value]));
  const fill = (fields, values) => fields.filter(one => one.name in values).forEach(one => one.value = values[one.name]);
  const readKept = name => JSON.parse(sessionStorage.getItem(name));

  document.addEventListener("input", event => {
    const form = event.target.form;
    // Browsers write this storage to disk, so it must not hold a secret.
    if (form?.elements.secret?.checked || ["secret-keys", "was-secret", "has-masks"].some(name => form?.elements[name]?.value)) sessionStorage.removeItem(keptAs(form));
    else if (form?.matches("[data-keep]"))
      sessionStorage.setItem(keptAs(form), JSON.stringify({ id: Math.random(), typed: valuesOf(typedFields(form)), base: valuesOf(baseFields(form)) }));
  });

  document.addEventListener("reset", event => sessionStorage.removeItem(keptAs(event.target)));

  // A link to another form takes along what both forms ask for.
  document.addEventListener("input", ({ target }) => each("a[data-carry]", link => {
    const url = new URL(link.href);
    if (link.dataset.carry.split(" ").includes(target.name)) url.searchParams.set(target.name, target.value);
    link.href = url;
  }));

  // Only the server can confirm that it has accepted a form, because it may be down when the form is sent. It confirms
  // with a cookie that has the form's number.
  document.addEventListener("submit", event => {
    const form = event.target;
    // A form that the server gave back after a sign-in keeps its number.
    if (!form.matches("[data-keep]")) return;
    form.querySelector("[name=_sent]")?.remove();
    const kept = readKept(keptAs(form));
    if (!kept) return;
    const number = Math.random().toString(36).slice(2, 12);
    form.append(Object.assign(document.createElement("input"), { type: "hidden", name: "_sent", value: number }));
    sessionStorage.setItem(`concord sent ${number}`, JSON.stringify({ name: keptAs(form), id: kept.id }));
  });

  function forgetTaken() {
    const number = document.cookie.match(/(?:^|; )concord-taken=([a-z0-9]+)/)?.[1];
    const sent = number && readKept(`concord sent ${number}`);
    if (!sent) return;
    // Text that was typed after the form was sent has not reached the server.
    if (readKept(sent.name)?.id === sent.id) sessionStorage.removeItem(sent.name);
    sessionStorage.removeItem(`concord sent ${number}`);
    document.cookie = "concord-taken=; path=/; max-age=0; samesite=strict";
  }

  // The kept text is lost when the tab closes. So the browser asks before it closes a tab with unsaved text.
  window.addEventListener("beforeunload", event => {
    if (document.querySelector("form[data-sending]")) return;
    each("form[data-keep] textarea", field => readKept(keptAs(field.form)) && event.preventDefault());
  });

  // --- In a value of one line, Enter saves, as in other fields. ------------------------------------------------------
  // A line break would become a part of the value.
  document.addEventListener("keydown", event => {
    const field = event.target;
    if (event.key !== "Enter" || event.shiftKey || event.isComposing || !field.matches("[data-short]") || field.value.includes("\n")) return;
    event.preventDefault();
    field.form.requestSubmit();
  });

  // --- Enter in a field that belongs to one button presses that button, not the form's first. ------------------------
  document.addEventListener("keydown", event => {
    const field = event.target;
    if (event.key !== "Enter" || event.isComposing || !field.matches("[data-enter]")) return;
    event.preventDefault();
    field.form.requestSubmit(field.form.querySelector(`button[value=${field.dataset.enter}]`));
  });

  const button = (text, act, look = "") => {
    const made = Object.assign(document.createElement("button"), { type: "button", textContent: text, className: look });
    made.addEventListener("click", act);
    return made;
  };

  function offer(form) {
    const kept = readKept(keptAs(form));
    const fields = typedFields(form);
    const isOther = kept && fields.some(one => one.name in kept.typed && one.value !== kept.typed[one.name]);
    if (!isOther || form.dataset.offered) return;
    form.dataset.offered = "yes";
    const hasMoved = baseFields(form).some(one => one.name in kept.base && one.value !== kept.base[one.name]);
    const note = Object.assign(document.createElement("p"), { className: "note wait offer" });
    note.setAttribute("role", "status");
    const end = () => {
      note.remove();
      delete form.dataset.offered;
      (fields.find(one => one.matches("textarea")) ?? fields[0]).focus();
    };
    note.append(
      hasMoved
        ? "You typed something here that was not saved, and the page has changed since. When you save, your changes are compared with the new version. "
        : "You typed something here that was not saved. ",
      button("Restore it", () => {
        fill(fields, kept.typed);
        fill(baseFields(form), kept.base);
        fields.at(-1).dispatchEvent(new Event("input", { bubbles: true }));
        end();
      }),
      button("Discard it", () => {
        sessionStorage.removeItem(keptAs(form));
        end();
      }, "plain"));
    form.prepend(note);
  }

  // --- A text is checked while it is written. Saving checks it again. ------------------------------------------------
  let typing;
  let checking;

  document.addEventListener("input", event => {
    const field = event.target.form?.querySelector("[data-check]");
    if (!field) return;
    clearTimeout(typing);
    checking?.abort();
    typing = setTimeout(async () => {
      const asked = checking = new AbortController();
      const body = new URLSearchParams(new FormData(field.form));
      // This request does not save, so the server must not count it as a save.
      body.delete("_sent");
      try {
        const answer = await fetch(new URL(field.dataset.check, document.baseURI), { method: "POST", body, signal: asked.signal });
        const place = document.getElementById("checked");
        if (!answer.ok) throw new Error(`status ${answer.status}`);
        if (!place) return;
        const found = new DOMParser().parseFromString(await answer.text(), "text/html").body;
        if (found.innerHTML !== place.innerHTML) place.replaceChildren(...document.adoptNode(found).childNodes);
        field.dataset.line = place.querySelector("[data-at]")?.dataset.at ?? 0;
      } catch (error) {
        if (error.name === "AbortError") return;
        const note = Object.assign(document.createElement("p"), { className: "note wait", textContent: `The text could not be checked (${error.message}). Saving checks it again.` });
        document.getElementById("checked")?.replaceChildren(note);
      }
    }, 500);
  });

  // --- A problem in a text is shown at its line. ---------------------------------------------------------------------
  function goToLine() {
    each("textarea[data-line]", field => {
      const lines = field.value.split("\n");
      const at = Math.min(Number(field.dataset.line), lines.length) - 1;
      const from = lines.slice(0, at).reduce((sum, line) => sum + line.length + 1, 0);
      field.focus();
      field.setSelectionRange(from, from + lines[at].length);
      field.scrollTop = Math.max(0, at - 5) * parseFloat(getComputedStyle(field).lineHeight);
    });
  }

  // --- A form is sent only once. -------------------------------------------------------------------------------------
  // The second click of a double click would only show that everything is done already.
  const sendingMs = 5000;

  document.addEventListener("submit", event => {
    const form = event.target;
    if (form.method !== "post" || event.defaultPrevented) return;
    if (form.dataset.sending) return event.preventDefault();
    form.dataset.sending = "yes";
    // A user who has stopped the page from loading can send the form again.
    setTimeout(() => delete form.dataset.sending, sendingMs);
  });

  // --- After a form, the focus moves to the answer, not to the top of the page. --------------------------------------
  window.addEventListener("submit", event => {
    if (event.target.method === "post" && !event.defaultPrevented) sessionStorage.setItem("concord acted", "yes");
  });

  function goOn() {
    const hasActed = sessionStorage.getItem("concord acted") !== null;
    sessionStorage.removeItem("concord acted");
    if (!hasActed || document.querySelector("[autofocus]")) return;
    const place = document.querySelector("main [role=alert], main [role=status].note:not(.offer)") ?? document.getElementById("main");
    place.tabIndex = -1;
    // The top of a new page stays visible, because it shows whether this is production.
    place.focus({ preventScroll: place.id === "main" });
  }

  // --- Colours change without leaving the page, because the user may be typing on it. --------------------------------
  document.addEventListener("submit", event => {
    const chosen = event.submitter;
    if (chosen?.name !== "theme") return;
    event.preventDefault();
    const body = new URLSearchParams(new FormData(event.target));
    body.set("theme", chosen.value);
    fetch(event.target.action, { method: "POST", body, redirect: "manual" })
      .catch(() => document.dispatchEvent(new CustomEvent("concord:failed", { detail: "The server does not answer, so these colours are only for this page." })));
    document.documentElement.dataset.theme = chosen.value;
    each("[name=theme]", one => one.setAttribute("aria-pressed", String(one === chosen)));
  }, true);

  function arrive() {
    forgetTaken();
    each("form[data-keep]", offer);
    goToLine();
    // Typing replaces a value of one line. Otherwise it would be put in front of the old one.
    each("textarea[data-short][autofocus]", field => field.value.includes("\n") || field.select());
  }

  arrive();
  goOn();
  document.addEventListener("concord:forms", arrive);
  window.Blazor?.addEventListener("enhancedload", arrive);
})();
