// Package plugins replaces the plugins and event listeners in a supervisord.conf with built-in options.
// Start reading at [Translate].
package plugins
