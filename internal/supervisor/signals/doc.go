// Package signals lists the signals that the daemon handles, and catches them early after an in-place upgrade.
//
// Until a program calls signal.Notify, the Go runtime lets these signals terminate it, even if they are blocked by the
// inherited signal mask. This package therefore registers them during initialization. It has almost no imports, so it
// is one of the first packages to be initialized.
package signals
