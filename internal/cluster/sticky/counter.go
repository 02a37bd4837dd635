package sticky

import "maps"

// A Counter counts the changed copies that were made of one generation of data, by the nick of their receiver. It is
// stored with the data, so it goes back when the data is replaced with a backup. It is nil for data that an older
// release has stored. A Counter is never modified.
//
// A copy has three steps: the receiver compares the data's counter with that of its last copy, the data node stores the
// raised counter, and the receiver commits the copy with it. Each receiver has its own count, so that older data cannot
// catch up by sending copies elsewhere while the node with the newer copy is down.
type Counter map[string]int64

// Raise returns the counter for the next copy to a node.
func (c Counter) Raise(receiver string) Counter {
	next := Counter{}
	maps.Copy(next, c)
	next[receiver]++
	return next
}

// IsBehind reports whether data with the counter c is older than a copy of the same generation. A missing counter is
// never behind.
func (c Counter) IsBehind(copied Counter) bool {
	for receiver, count := range copied {
		if c != nil && c[receiver] < count {
			return true
		}
	}
	return false
}
