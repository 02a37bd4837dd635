// Package markup builds the HTML of the daemon's pages. It is used instead of html/template, which would make the
// binary larger and the pages slower.
package markup
