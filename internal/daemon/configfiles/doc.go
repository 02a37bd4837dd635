// Package configfiles reads the configuration and the rules files the way the daemon does: it includes the sets of
// files that roll-outs have installed, and verifies signatures if the configuration requires them.
//
// Start with loader.go for the configuration and rules.go for the rules. lastvalid.go stores the last valid rules,
// autostart.go decides the default of autostart, sets.go finds the installed sets, setdamage.go verifies them,
// options.go derives the cluster options, and restart.go checks whether the daemon could start with the current files.
package configfiles
