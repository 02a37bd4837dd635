// Package transit provides timeouts for requests that cross a network.
//
// A fixed timeout either makes every caller wait long for a dead host, or expires on a distant or congested link, where
// a request on a new connection takes four round trips of a second or more. The caller of [WithTimeout] or [AfterFunc]
// therefore passes only the timeout that suits a fast link. The timeout grows with the measured round-trip time, and
// restarts as long as the transfer of a large body makes progress.
package transit
