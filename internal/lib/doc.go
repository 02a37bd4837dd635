// Package lib has no code. Its subfolders are small libraries that the whole product may import.
//
// A package belongs here if it decides nothing about programs, clusters or apps, and imports only other libraries. Two
// of them are mandatory: use safepath for every path that a program's user could influence, and transit for the timeout
// of every request to another host.
package lib
