package auth

import (
	"encoding/json"
	"slices"
)

const (
	// maxListBytes bounds the JSON of all tokens, including the revoked and expired ones that are still remembered.
	// Earlier releases send the whole list in one request, and a node accepts 4 MiB.
	maxListBytes = 3 << 20
	// maxBatchBytes bounds the tokens in one request to a peer.
	maxBatchBytes = 1 << 20
)

// encodedSize returns the bytes that the token takes in a JSON list.
func (t *Token) encodedSize() int {
	data, _ := json.Marshal(t) // Only a year above 9999 has no JSON form, and no time.Duration reaches that.
	return len(data) + len(",")
}

// fitsInList reports whether a new token may join the list. A token that takes over the name of a revoked or expired
// token gets some slack, so that a full list always has this remedy.
func fitsInList(fresh Token, all []Token) bool {
	const slack = maxListBytes / 4
	size, limit := fresh.encodedSize(), maxListBytes
	for _, one := range all {
		if one.Name == fresh.Name {
			limit += slack
			continue
		}
		size += one.encodedSize()
	}
	return size <= limit
}

// Batches splits a list of tokens into parts that a peer accepts, with the latest changes first. The list can pass its
// limit if an earlier release made it, or if separated nodes have filled it; revocations must spread then, too.
func Batches(all []Token) (batches [][]Token) {
	all = slices.SortedFunc(slices.Values(all), func(a, b Token) int { return b.Changed.Compare(a.Changed) })
	size := 0
	for _, one := range all {
		n := one.encodedSize()
		if len(batches) == 0 || size+n > maxBatchBytes {
			batches = append(batches, nil)
			size = 0
		}
		last := len(batches) - 1
		batches[last], size = append(batches[last], one), size+n
	}
	return batches
}
