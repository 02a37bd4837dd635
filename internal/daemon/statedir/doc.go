// Package statedir decides where the daemon stores the state that must survive a restart. Start with [Locate].
package statedir
