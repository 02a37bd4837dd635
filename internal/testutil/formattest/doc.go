// Package formattest pins the JSON that the daemon stores, sends to other nodes, or hands over in an upgrade in place.
//
// A package lists its formats in the file jsonformats_test.go, with one call of [Check] for each. The tests of this
// package read the source code of the commands. They fail if a type that is encoded has no such call, has a field
// without an explicit name, or has a constant without an explicit number.
package formattest
