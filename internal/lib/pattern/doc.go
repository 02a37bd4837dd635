// Package pattern matches names against shell-style patterns with *, ? and [...], where a leading ! excludes names.
// It also suggests corrections for misspelled names, limits the size of regular expressions, and applies them quickly to
// many lines ([Matcher]). Start reading at [List].
package pattern
