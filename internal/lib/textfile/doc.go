// Package textfile turns the bytes of a file that a user has written into text. Start reading at [Decode].
//
// A file is in UTF-8, unless a byte-order mark says that it is in UTF-16. The package guesses no encoding, because a
// wrong guess would change a command or a secret.
package textfile
