// Package transit provides timeouts for requests that cross a network.
//
// A fixed timeout either makes everybody wait long for a dead host, or fails on a distant or congested link, where a
// request on a new connection takes four round trips of a second or more. The caller of [WithTimeout] or [AfterFunc]
// therefore names only the time that suits a fast link. That time grows with the round trip that the request measures,
// and starts again while a large body is flowing.
package transit
