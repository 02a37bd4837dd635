// Package lib groups the small libraries that the whole product may import.
//
// A package belongs here if it decides nothing about programs, clusters or apps, and imports only other libraries. Two
// of them are mandatory: use safepath for every path that a program's user could influence, and transit for the timeout
// of a request to another host. A plain context deadline suits only a limit that must not grow on a slow link, such as
// the time for a whole operation, or for a response that another node awaits.
package lib
