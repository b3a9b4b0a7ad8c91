// This script adds what links and forms cannot do. The pages work without it, but then they do not update by
// themselves.
"use strict";
(() => {
  const each = (selector, act, root = document) => root.querySelectorAll(selector).forEach(act);

  // --- Times are shown in the reader's zone. The title keeps the exact time in UTC. ----------------------------------
  const sameDay = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit" });
  const otherDay = new Intl.DateTimeFormat(undefined, { day: "numeric", month: "short", hour: "2-digit", minute: "2-digit" });
  const otherYear = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });

  function showTimes() {
    const now = new Date();
    each("time[datetime]", time => {
      const at = new Date(time.dateTime);
      const format = at.toDateString() === now.toDateString() ? sameDay : at.getFullYear() === now.getFullYear() ? otherDay : otherYear;
      time.textContent = format.format(at);
    });
    each("[data-zone]", zone => zone.textContent = sameDay.resolvedOptions().timeZone);
  }

  // A typed time is local too. It gets the offset of its own day, which differs after a change of daylight saving time.
  const timeFields = "input[type=datetime-local]";
  document.addEventListener("formdata", ({ target, formData }) =>
    each(timeFields, field => field.value && formData.set(`${field.name}-utc`, new Date(field.value).toJSON() ?? "invalid"), target), true);

  document.addEventListener("input", ({ target }) => {
    if (!target.matches(timeFields)) return;
    const at = new Date(target.value);
    const isSkipped = at.getTime() - at.getTimezoneOffset() * 60000 > target.valueAsNumber;
    target.setCustomValidity(isSkipped ? "The clocks skip this time on that day." : "");
  });

  // --- The live parts of a page are fetched again. Nothing else is changed. ------------------------------------------
  const retryMs = 2000;
  // A page that takes longer is requested again, because its connection may have been cut silently.
  const patienceMs = 30000;
  let fetching;
  let retrying;

  // A page that answers a form may have an address that cannot be opened. It was never kept up to date, so nothing is
  // lost.
  let wasFresh = false;

  // Rows and cards are identified by their key or link. So a new one at the top does not take the focus from the one below it.
  const keyOf = node => node.nodeName === "TR" || node.nodeName === "LI" ? node.dataset.key ?? (node.querySelector(".act a") ?? node.querySelector("a"))?.getAttribute("href") : undefined;

  // A row with an open form is updated after that form is closed.
  const isEdited = node => node?.classList?.contains("editing");

  // Updates a part to match a fresh one. Unchanged elements keep their focus, their selection and their open state.
  function patch(part, fresh) {
    if (isEdited(part)) return;
    if (part.nodeType !== fresh.nodeType || part.nodeName !== fresh.nodeName) {
      part.replaceWith(fresh);
    } else if (part.nodeType !== Node.ELEMENT_NODE) {
      if (part.data !== fresh.data) part.data = fresh.data;
    } else {
      [...part.attributes].filter(one => !fresh.hasAttribute(one.name) && one.name !== "open").forEach(one => part.removeAttribute(one.name));
      [...fresh.attributes].filter(one => part.getAttribute(one.name) !== one.value).forEach(one => part.setAttribute(one.name, one.value));
      patchChildren(part, fresh);
    }
  }

  function patchChildren(part, fresh) {
    const known = new Map([...part.childNodes].reverse().map(node => [keyOf(node), node]));
    known.delete(undefined);
    let at = part.firstChild;
    for (const node of [...fresh.childNodes]) {
      const key = keyOf(node);
      if (at?.classList?.contains("adding")) at = at.nextSibling;
      const same = key !== undefined ? known.get(key) : at && keyOf(at) === undefined ? at : undefined;
      known.delete(key);
      if (!same) {
        part.insertBefore(document.adoptNode(node), at);
        continue;
      }

      if (same !== at) part.insertBefore(same, at);
      at = same.nextSibling;
      patch(same, node);
    }

    while (at) {
      const next = at.nextSibling;
      if (!isEdited(at)) at.remove();
      at = next;
    }
  }

  // A refused filter gets a page with only the reason. The results of the former filter must not pass for its own.
  function showRefusal(fresh, isAccepted) {
    const problem = isAccepted ? null : fresh.querySelector(".problem");
    if (problem) document.getElementById("results")?.replaceChildren(...[...problem.querySelectorAll("p")].map((line, at) => {
      if (at === 0) Object.assign(line, { className: "note bad", role: "alert" });
      return document.adoptNode(line);
    }));
  }

  async function refresh(url = location.href) {
    fetching?.abort();
    clearTimeout(retrying);
    const asked = fetching = new AbortController();
    const patience = setTimeout(() => asked.abort(new Error("no answer")), patienceMs);
    hasMissed = false;
    try {
      const answer = await fetch(url, { headers: { accept: "text/html" }, signal: asked.signal });
      if (isStranded) return location.reload();
      if (answer.status >= 500) throw new Error(`status ${answer.status}`);

      // The server sent another page, for example the sign-in page. The present page is no longer updated, and its
      // reader has to know that.
      if (answer.redirected || answer.status === 403 || answer.status === 404) return wasFresh && tell("This page is not kept up to date any more. ", true);
      const fresh = new DOMParser().parseFromString(await answer.text(), "text/html");
      showRefusal(fresh, answer.ok);
      const focused = document.activeElement;
      each("[data-live]", part => {
        const next = fresh.getElementById(part.id);
        if (next) patchChildren(part, next);
      });
      // A row loses the focus when it is moved.
      if (focused !== document.activeElement) focused?.focus({ preventScroll: true });
      showTimes();
      wasFresh = true;
      document.getElementById("stale")?.remove();
    } catch (error) {
      if (error.name === "AbortError") return;
      // The change was announced once. Without another try the old state would stay here until the next change.
      if (!document.getElementById("lost")) tell("This page could not be updated, so what you see may be old. ", false, "stale");
      retrying = setTimeout(() => refresh(url), retryMs);
    } finally {
      clearTimeout(patience);
      if (fetching === asked) {
        fetching = undefined;
        if (hasMissed) changed();
      }
    }
  }

  // --- Filters apply while the user types. ---------------------------------------------------------------------------
  let typing;

  document.addEventListener("input", event => {
    const field = event.target;
    if (!field.matches("[data-filter]")) return;
    clearTimeout(typing);
    typing = setTimeout(() => {
      // A field named "action" hides the form's property of that name.
      const url = new URL(field.form.getAttribute("action"), document.baseURI);
      url.search = new URLSearchParams([...new FormData(field.form)].filter(([, value]) => value !== ""));
      history.replaceState(history.state, "", url);
      refresh(url);
    }, 200);
  });

  // --- Menus close when the user leaves them. ------------------------------------------------------------------------
  document.addEventListener("click", event => each("details.menu[open]", menu => menu.contains(event.target) || (menu.open = false)));
  document.addEventListener("keydown", event => {
    if (event.key !== "Escape") return;
    each("details.menu[open]", menu => {
      menu.open = false;
      menu.querySelector("summary").focus();
    });
  });

  // --- Each visible tab has one stream, which says when to fetch the page again. -------------------------------------
  // The server sends a heartbeat every 15 s. No heartbeats arrive if the connection was cut silently, by a firewall or
  // while the computer slept.
  const silenceMs = 40000;
  let stream;
  let heardAt = 0;

  function follow() {
    const isWanted = document.visibilityState === "visible" && document.querySelector("[data-live]");
    if (!isWanted) {
      stream?.close();
      stream = undefined;
    } else if (!stream || stream.readyState === EventSource.CLOSED) {
      // The first event of a stream says that the server now reports changes. Earlier changes are fetched at that
      // moment.
      stream = new EventSource(new URL("live", document.baseURI));
      stream.addEventListener("change", changed);
      stream.addEventListener("open", found);
      stream.addEventListener("error", () => missing ??= setTimeout(tellLost, 4000));
      ["open", "change", "alive"].forEach(name => stream.addEventListener(name, () => heardAt = Date.now()));
      heardAt = Date.now();
    }
  }

  setInterval(() => {
    if (!stream || Date.now() - heardAt < silenceMs) return;
    // Either nothing was heard, or the server refused the stream a while ago.
    stream.close();
    stream = undefined;
    follow();
  }, 5000);

  // The next page may have been rendered before a change and arrive after it. So it is fetched again when it has
  // arrived.
  let isLeaving = false;
  let hasMissed = false;

  // The address changes as soon as a link is followed. If the next page does not come, the old one stays under the new
  // address.
  let isStranded = false;

  // A change waits for the page that is on its way. Otherwise none would arrive while changes come faster than pages.
  function changed() {
    if (isLeaving || fetching) hasMissed = true;
    else refresh();
  }

  // No event announces a new measurement, such as the lag of a server, or a change of the keys that programs write.
  const measureMs = 5000;
  setInterval(() => {
    if (document.visibilityState === "visible" && document.querySelector("[data-measured]")) changed();
  }, measureMs);

  function leave() {
    isLeaving = true;
    clearTimeout(typing);
    fetching?.abort();
    clearTimeout(retrying);
  }

  function arrived() {
    isLeaving = false;
    wasFresh = false;
    if (hasMissed) refresh();
    hasMissed = false;
  }

  const tellFault = message => tell(`A script of this page has failed: ${message} `, true, "fault");
  window.addEventListener("error", event => tellFault(event.message));
  document.addEventListener("concord:failed", event => tell(event.detail, false, "fault"));
  window.addEventListener("unhandledrejection", event => {
    if (!isLeaving) return tellFault(event.reason?.message ?? event.reason);
    isLeaving = false;
    isStranded = true;
    tell("The server does not answer. The page opens as soon as it does. ");
    refresh();
  });

  // If a server ends its stream, the script connects again at once. The reader is told only if that fails.
  let missing;

  function found() {
    clearTimeout(missing);
    missing = undefined;
    if (!isStranded) document.getElementById("lost")?.remove();
  }

  function tellLost() {
    if (!stream) return;
    if (stream.readyState === EventSource.CLOSED) tell("This page is not kept up to date any more. ", true);
    else tell("This server does not answer. What you see may be old. ");
  }

  function tell(text, canReload = false, id = "lost") {
    if (document.getElementById(id)) return;
    if (id === "lost") document.getElementById("stale")?.remove();
    const note = Object.assign(document.createElement("p"), { id, className: "note wait" });
    note.setAttribute("role", "status");
    note.append(text);
    if (canReload) {
      const again = Object.assign(document.createElement("button"), { type: "button", textContent: "Load it again" });
      again.addEventListener("click", () => location.reload());
      note.append(again);
    }

    document.getElementById("main").prepend(note);
  }

  document.addEventListener("concord:changed", changed);
  document.addEventListener("visibilitychange", follow);

  // The framework leaves the focus on a link that may be gone. Readers should begin at the new page instead.
  let place = location.pathname;

  function arrive() {
    showTimes();
    follow();
    if (place !== location.pathname) {
      place = location.pathname;
      const first = document.querySelector("[autofocus]") ?? document.getElementById("main");
      first?.focus({ preventScroll: true });
    }
  }

  arrive();
  window.Blazor?.addEventListener("enhancednavigationstart", leave);
  window.Blazor?.addEventListener("enhancedload", arrive);
  window.Blazor?.addEventListener("enhancednavigationend", arrived);
})();
