package pattern

// Nearest returns the name of which word is most likely a misspelling. It returns "" if no name is close
// enough, or if several are equally close.
func Nearest(word string, names []string) string {
	limit := 1 + len(word)/7
	var found []string
	for _, name := range names {
		d := distance(word, name)
		if d < limit {
			found = nil
		}
		if d <= limit {
			found = append(found, name)
			limit = d
		}
	}
	if len(found) != 1 {
		return ""
	}
	return found[0]
}

// distance returns the edit distance between a and b, counting insertions, deletions, substitutions and swaps
// of adjacent letters.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	last := make([]int, len(b)+1)
	before := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		before, last, row = last, row, before
		row[0] = i + 1
		for j := range len(b) {
			cost := 1
			if a[i] == b[j] {
				cost = 0
			}
			row[j+1] = min(last[j+1]+1, row[j]+1, last[j]+cost)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], before[j-1]+1)
			}
		}
	}
	return row[len(b)]
}
