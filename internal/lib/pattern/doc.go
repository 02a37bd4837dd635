// Package pattern matches names against shell-style patterns with *, ? and [...], where a leading ! excludes names.
// It also suggests corrections for misspelled names. Start reading at [List].
package pattern
