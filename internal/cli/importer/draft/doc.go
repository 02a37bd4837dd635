// Package draft holds the types that all import formats share: the parsed settings with their translation results,
// the programs that are built from them, and the quoting and rendering of the output. Start reading at [Translation].
package draft
