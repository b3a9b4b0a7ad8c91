// This script runs Monaco in a frame, and keeps it equal to the text field before that frame.
"use strict";
require.config({ paths: { vs: new URL("vs", location.href).href } });
require(["vs/editor/editor.main"], () => {
  const page = parent.document;
  const field = frameElement.previousElementSibling;
  const form = field.form;
  const languages = { yaml: "yaml", json: "json", xml: "xml", text: "plaintext" };

  self.MonacoEnvironment = { getWorker: () => new Worker("vs/worker.js") };
  // Only the server knows what it accepts, so Monaco's own checks of JSON are off.
  monaco.languages.json.jsonDefaults.setModeConfiguration({ tokens: true });

  const hadFocus = page.activeElement === field;
  [field.hidden, frameElement.hidden] = [true, false];
  const editor = monaco.editor.create(document.body, {
    value: field.value,
    ariaLabel: field.labels[0].textContent,
    automaticLayout: true,
    fontFamily: parent.getComputedStyle(field).fontFamily,
    fontSize: 13,
    lineHeight: 20,
    padding: { top: 10, bottom: 10 },
    tabSize: 2,
    minimap: { enabled: false },
    scrollBeyondLastLine: false,
    scrollbar: { alwaysConsumeMouseWheel: false },
    quickSuggestions: false,
    colorDecorators: false,
    links: false,
    unusualLineTerminators: "off",
  });
  const model = editor.getModel();
  model.setEOL(monaco.editor.EndOfLineSequence.LF);
  const marks = editor.createDecorationsCollection();

  // An edit instead of a new value, so that an upload can be undone.
  function readField() {
    monaco.editor.setModelLanguage(model, languages[form.elements.format?.value ?? "json"] ?? "ini");
    if (model.getValue() === field.value) return;
    editor.pushUndoStop();
    editor.executeEdits("field", [{ range: model.getFullModelRange(), text: field.value }], [new monaco.Selection(1, 1, 1, 1)]);
    editor.pushUndoStop();
  }

  function markError() {
    const line = Math.min(Number(field.dataset.line ?? 0), model.getLineCount());
    const ranges = line > 0 ? [new monaco.Range(line, 1, line, model.getLineMaxColumn(line))] : [];
    const message = (form.querySelector("#checked .bad") ?? form.querySelector(".note.bad"))?.textContent.trim();
    monaco.editor.setModelMarkers(model, "server", ranges.map(range => ({ ...range, message, severity: monaco.MarkerSeverity.Error })));
    marks.set(ranges.map(range => ({ range, options: { isWholeLine: true, className: "error-line", lineNumberClassName: "error-number" } })));
  }

  const dark = parent.matchMedia("(prefers-color-scheme: dark)");
  monaco.editor.defineTheme("dark", { base: "vs-dark", inherit: true, rules: [], colors: { "editor.background": "#161a21" } });
  function paint() {
    const theme = page.documentElement.dataset.theme;
    monaco.editor.setTheme(theme === "dark" || (theme !== "light" && dark.matches) ? "dark" : "vs");
  }

  model.onDidChangeContent(() => {
    field.value = model.getValue();
    field.dispatchEvent(new Event("input", { bubbles: true }));
  });
  editor.addCommand(monaco.KeyMod.CtrlCmd | monaco.KeyCode.KeyS, () => form.requestSubmit());
  // Tab indents, so the keyboard needs another way out.
  editor.addCommand(monaco.KeyCode.Escape, () => form.querySelector(".editor-choice button").focus(), "editorTextFocus && !findWidgetVisible && !suggestWidgetVisible && !editorHasMultipleSelections");

  // The page outlives this frame, and its listeners would keep all of Monaco in memory.
  const life = new AbortController();
  const observer = new MutationObserver(() => { markError(); paint(); });
  form.addEventListener("input", readField, { signal: life.signal });
  dark.addEventListener("change", paint, { signal: life.signal });
  observer.observe(page.documentElement, { subtree: true, attributeFilter: ["data-line", "data-theme"] });
  addEventListener("pagehide", event => event.persisted || (life.abort(), observer.disconnect()));

  readField();
  markError();
  paint();
  if (hadFocus) {
    editor.setPosition(model.getPositionAt(field.selectionStart));
    editor.revealPositionInCenter(editor.getPosition());
    editor.focus();
  }
});
