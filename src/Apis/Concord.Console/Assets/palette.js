// This script shows results below the search field while somebody types. Without it, Enter opens the page of results.
"use strict";
(() => {
  const field = () => document.getElementById("find");
  const palette = () => document.getElementById("palette");
  let typing;
  let fetching;

  function close() {
    clearTimeout(typing);
    fetching?.abort();
    palette()?.toggleAttribute("hidden", true);
  }

  async function search(text) {
    fetching?.abort();
    fetching = new AbortController();
    const url = new URL(`search?${new URLSearchParams({ q: text, in: "palette" })}`, document.baseURI);
    try {
      const answer = await fetch(url, { headers: { accept: "text/html" }, signal: fetching.signal });
      const hits = new DOMParser().parseFromString(await answer.text(), "text/html").getElementById("hits");
      // The page of results explains a refusal, or asks for a sign-in.
      palette().replaceChildren(hits ?? "Press Enter to search.");
    } catch (error) {
      if (error.name === "AbortError") return;
      palette().replaceChildren("The server does not answer.");
    }
    palette().hidden = false;
  }

  document.addEventListener("input", ({ target }) => {
    if (target !== field()) return;
    clearTimeout(typing);
    if (target.value.trim()) typing = setTimeout(() => search(target.value), 150);
    else close();
  });

  // Ctrl+K or Cmd+K opens the search. So does "/", except while the user types in a field.
  document.addEventListener("keydown", event => {
    const isTyping = event.target.matches("input, textarea, select, [contenteditable]");
    const isWanted = (event.key === "k" && (event.ctrlKey || event.metaKey)) || (event.key === "/" && !isTyping && !event.ctrlKey && !event.metaKey && !event.altKey);
    if (!isWanted || !field()) return;
    event.preventDefault();
    field().focus();
    field().select();
  });

  // The results are ordinary links, so the arrows move the real focus.
  document.addEventListener("keydown", event => {
    if (!event.target.closest(".find") || palette().hidden || event.isComposing) return;
    const stops = [field(), ...palette().querySelectorAll("a")];
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      event.preventDefault();
      stops.at((stops.indexOf(event.target) + step) % stops.length).focus();
    } else if (event.key === "Escape") {
      field().focus();
      close();
    }
  });

  for (const name of ["focusin", "click"]) document.addEventListener(name, ({ target }) => target.closest(".find") || close());
  window.Blazor?.addEventListener("enhancednavigationstart", close);
})();
