package sticky

import (
	"encoding/json"
	"maps"
	"slices"
)

// An Age identifies a state of the data within its generation. The zero value is comparable with no other.
type Age struct {
	ClaimID string `json:"claim_id"`
	// Counter is a Counter in JSON. It is a string so that marks are comparable.
	Counter string `json:"counter"`
}

// AgeOf returns the age of data, or of a copy, with a claim and a counter.
func AgeOf(c Claim, counter Counter) Age {
	if counter == nil {
		return Age{}
	}
	text, _ := json.Marshal(counter) // Encoding this type cannot fail.
	return Age{ClaimID: c.ID, Counter: string(text)}
}

// isBehind reports whether data of the age a is older than a copy.
func (a Age) isBehind(copied Age) bool {
	if a.ClaimID != copied.ClaimID || a.Counter == copied.Counter {
		return false
	}
	var own, other Counter
	return json.Unmarshal([]byte(a.Counter), &own) == nil && json.Unmarshal([]byte(copied.Counter), &other) == nil &&
		own.IsBehind(other)
}

// FindNewerCopy returns the nick of a node whose copy is newer than data of the given age, or "". Such data counts as
// missing. marks has the marks of the reachable nodes.
func FindNewerCopy(data Age, marks map[string]Mark) string {
	for _, node := range slices.Sorted(maps.Keys(marks)) {
		if data.isBehind(marks[node].CopyAge) {
			return node
		}
	}
	return ""
}

// FindOlderData returns the nick of a reachable node whose data is older than a copy with the claim c, and the nick of
// the node with that copy. Both are "" if there is no such data. The data node comes before its clones, and only its
// data may have an earlier claim.
func FindOlderData(c Claim, marks map[string]Mark) (node, copyNode string) {
	nodes := slices.Sorted(maps.Keys(marks))
	hasCopy := func(node string) bool { return marks[node].CopyAge.ClaimID == c.ID }
	if i := slices.IndexFunc(nodes, hasCopy); i >= 0 && marks[c.Node].HasOutdatedData {
		return c.Node, nodes[i]
	}
	for _, node := range append([]string{c.Node}, nodes...) {
		if copyNode := FindNewerCopy(marks[node].LiveAge, marks); copyNode != "" && marks[node].Live.Is(c) {
			return node, copyNode
		}
	}
	return "", ""
}
