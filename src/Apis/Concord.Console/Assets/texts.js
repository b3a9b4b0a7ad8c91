// This script adds the code editor and file uploads to the text field of a document. The field remains what the form
// sends and what forms.js keeps, so everything works if the editor does not load.
"use strict";
(() => {
  const make = (name, properties) => Object.assign(document.createElement(name), properties);

  // --- The editor does not support touch screens, and some people prefer the browser's own field. --------------------
  const choice = "concord editor";
  const isWanted = () => (localStorage.getItem(choice) ?? (matchMedia("(pointer: coarse)").matches ? "plain" : "code")) === "code";

  function arrive() {
    const field = document.querySelector("textarea[data-editor]");
    document.querySelectorAll("iframe.code, .editor-choice").forEach(old => old.remove());
    if (!field) return;
    const toggle = make("button", { type: "button", className: "plain", textContent: isWanted() ? "Use a plain text field" : "Use the code editor" });
    toggle.addEventListener("click", () => {
      localStorage.setItem(choice, isWanted() ? "plain" : "code");
      arrive();
      document.querySelector(".editor-choice button").focus();
    });
    const hint = make("p", { className: "hint editor-choice" });
    hint.append(isWanted() ? "Ctrl+S saves. Escape leaves the editor." : "", toggle);
    field.hidden = false;
    field.after(hint);
    if (isWanted()) field.after(make("iframe", { className: "code", title: "Code editor", hidden: true, src: field.dataset.editor }));
  }

  // --- A file replaces the text, and decides its format and line ends. -----------------------------------------------
  const formats = new Map(Object.entries({
    yaml: "yaml", yml: "yaml", json: "json", jsonc: "json", properties: "properties", toml: "toml", ini: "ini", env: "env", xml: "xml", config: "xml", txt: "text",
  }));

  // Twice the limit of a document, because UTF-16 shrinks. The server checks the exact size.
  const bytesMax = 1024 * 1024;

  async function decode(file) {
    if (file.size > bytesMax) throw new Error("It is too large. Divide it into several documents.");
    const bytes = new Uint8Array(await file.arrayBuffer());
    const encoding = { "255,254": "utf-16le", "254,255": "utf-16be" }[bytes.subarray(0, 2)] ?? "utf-8";
    const text = new TextDecoder(encoding).decode(bytes);
    if (/[\0\uFFFD]/.test(text)) throw new Error("It is not valid text in UTF-8 or UTF-16. Save it as UTF-8.");
    return text;
  }

  document.addEventListener("change", async ({ target }) => {
    const file = target.matches("[data-upload]") && target.files[0];
    if (!file) return;
    const fields = target.form.elements;
    target.form.querySelector(".unread")?.remove();
    try {
      const text = fields.text.value = await decode(file);
      // The extension is not always last: .env.production
      const format = file.name.toLowerCase().split(".").slice(1).map(part => formats.get(part)).findLast(Boolean);
      fields.format.value = format ?? fields.format.value;
      fields.ends.value = text.includes("\r\n") ? "windows" : "";
      fields.text.dispatchEvent(new Event("input", { bubbles: true }));
    } catch (error) {
      fields.text.before(make("p", { className: "note bad unread", role: "alert", textContent: `${file.name} was not read. ${error.message}` }));
    }

    target.value = "";
  });

  arrive();
  window.Blazor?.addEventListener("enhancedload", arrive);
})();
