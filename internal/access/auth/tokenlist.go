package auth

import (
	"encoding/json"
	"slices"
)

const (
	// maxListBytes bounds the JSON of all tokens, including the revoked and expired ones that are still remembered.
	maxListBytes = 3 << 20
	// maxBatchBytes bounds the tokens in one request to a peer.
	maxBatchBytes = 1 << 20
)

// encodedSize returns the number of bytes that the token takes in a JSON list.
func (t *Token) encodedSize() int {
	data, _ := json.Marshal(t) // Only a year above 9999 has no JSON form, and no time.Duration reaches that.
	return len(data) + len(",")
}

// fitsInList reports whether the token list has room for the new token fresh. If the new token reuses the name
// of a revoked or expired token, the list may exceed its size limit by a quarter, so that a name can be reused
// even when the list is full.
func fitsInList(fresh Token, all []Token) bool {
	const slack = maxListBytes / 4
	size, limit := fresh.encodedSize(), maxListBytes
	for _, token := range all {
		if token.Name == fresh.Name {
			limit += slack
			continue
		}
		size += token.encodedSize()
	}
	return size <= limit
}

// Batches splits a list of tokens into batches that each fit in a request to a peer, with the latest changes
// first. The list can exceed its size limit if an earlier release stored it, or if nodes filled it during a
// network partition. Revocations must reach all nodes even then.
func Batches(all []Token) (batches [][]Token) {
	all = slices.SortedFunc(slices.Values(all), func(a, b Token) int { return b.Changed.Compare(a.Changed) })
	size := 0
	for _, token := range all {
		n := token.encodedSize()
		if len(batches) == 0 || size+n > maxBatchBytes {
			batches = append(batches, nil)
			size = 0
		}
		last := len(batches) - 1
		batches[last] = append(batches[last], token)
		size += n
	}
	return batches
}
