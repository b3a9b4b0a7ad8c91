version: "2"
linters:
  enable: [bodyclose, errorlint, gocritic, lll, misspell, nilerr, revive, sloglint, unconvert, unparam]
  settings:
    lll: { tab-width: 4 }
  exclusions:
    presets: [std-error-handling]
formatters:
  enable: [gofmt]
