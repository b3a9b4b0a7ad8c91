package concord

import "log/slog"

// logger returns the logger for the next message. A service may call slog.SetDefault only after it has read its log
// level from its settings, so the default logger cannot be kept.
type logger func() *slog.Logger

func (l logger) with(attributes ...any) logger {
	return func() *slog.Logger { return l().With(attributes...) }
}
