// Package shellword quotes the names and paths in commands that users paste into a shell. Start with [Quote].
package shellword
