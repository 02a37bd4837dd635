// Package rules reads Supvisors rules files. These XML files define in which order and on which nodes
// applications and programs start and stop, and how failures are handled. The Supvisors documentation describes
// the format under "Supvisors' Rules File".
//
// Start with [Load] or [Parse], which return a [Set]. Then look up rules with [Set.Application] and
// [Set.Program], or trace their origin with [Set.Explain]. A Set is immutable and safe for concurrent use.
//
// Every file is validated as Supvisors validates it against its XML schema, and each [Problem] reports the
// file, line, column and element. As in Supvisors, one invalid file rejects all files, unless they are read
// with [LoadPartly].
//
// The package does not know which nodes exist. It expands aliases, and returns node names, stereotypes (labels
// for groups of nodes) and unknown names as written.
package rules
