package route

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

const (
	maxPaths      = 32
	maxPathLength = 120
	// pathPunctuation has the characters besides letters and digits that a path keeps. They form no control sequence,
	// tag, mention or URL scheme.
	pathPunctuation = "/.-_%=,+"
)

// Ellipsis ends a path that was too long.
const Ellipsis = "..."

var knownMethods = []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"}

// ProgramPaths has the failed requests to a program that have entered at this ingress.
type ProgramPaths struct {
	App     string      `json:"app"`
	Program string      `json:"program"`
	Failed  FailedPaths `json:"failed"`
}

// VersionPaths has the requests that the replicas of one version on this node have not served well.
type VersionPaths struct {
	App     string      `json:"app"`
	Program string      `json:"program"`
	Version int         `json:"version"`
	Failed  FailedPaths `json:"failed"`
}

// A FailedPath counts the requests with one method and path that have failed with one status.
type FailedPath struct {
	Method string `json:"method"`
	Path   string `json:"path"`
	Status int    `json:"status"`
	Count  uint64 `json:"count"`
	// inherited is the weight of the entry that this one has displaced from a full list.
	inherited uint64
}

func (p FailedPath) kind() FailedPath {
	return FailedPath{Method: p.Method, Path: p.Path, Status: p.Status}
}

func (p FailedPath) weight() uint64 { return p.Count + p.inherited }

// String describes the failures in one line.
func (p FailedPath) String() string {
	result, times := fmt.Sprintf("status %d", p.Status), fmt.Sprintf("%d times", p.Count)
	if p.Status == StatusAbandoned {
		result = "abandoned without a response (" + result + ")"
	}
	if p.Count == 1 {
		times = "once"
	}
	return fmt.Sprintf("%s %s: %s, %s", p.Method, p.Path, result, times)
}

// FailedPaths keeps the frequent failures in bounded memory, with the Space-Saving algorithm. It never loses a path
// that has more than one in maxPaths of the failures. A count may be too low, but is never too high.
type FailedPaths []FailedPath

// Add counts failures. Their method and path may be any text from a visitor; the list keeps a short, harmless form.
func (l *FailedPaths) Add(p FailedPath) {
	p = FailedPath{Method: cleanMethod(p.Method), Path: CleanPath(p.Path), Status: p.Status, Count: p.Count}
	paths, lightest := *l, 0
	for i, known := range paths {
		if known.kind() == p.kind() {
			paths[i].Count += p.Count
			return
		}
		if known.weight() < paths[lightest].weight() {
			lightest = i
		}
	}
	if len(paths) < maxPaths {
		*l = append(paths, p)
		return
	}
	p.inherited = paths[lightest].weight()
	paths[lightest] = p
}

// MostFrequent adds up the equal entries of paths, and returns at most limit of them, the most frequent first.
func MostFrequent(paths []FailedPath, limit int) (sums []FailedPath) {
	counts := map[FailedPath]uint64{}
	for _, p := range paths {
		counts[p.kind()] += p.Count
	}
	for p, count := range counts {
		p.Count = count
		sums = append(sums, p)
	}
	slices.SortFunc(sums, func(a, b FailedPath) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Path, b.Path), cmp.Compare(a.Method, b.Method),
			cmp.Compare(a.Status, b.Status))
	})
	return sums[:min(len(sums), limit)]
}

func cleanMethod(method string) string {
	if i := slices.Index(knownMethods, method); i >= 0 {
		return knownMethods[i] // The argument would keep the whole request line in memory.
	}
	return "OTHER"
}

// CleanPath drops the query and parameters such as ";jsessionid=", percent-encodes unusual bytes, and limits the
// length. A clean path stays as it is.
func CleanPath(path string) string {
	if end := strings.IndexAny(path, "?;#"); end >= 0 {
		path = path[:end]
	}
	var clean []byte
	for i := range len(path) {
		c := path[i]
		isAlphanumeric := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
		if isAlphanumeric || strings.IndexByte(pathPunctuation, c) >= 0 {
			clean = append(clean, c)
		} else {
			clean = fmt.Appendf(clean, "%%%02X", c)
		}
		if len(clean) > maxPathLength {
			return string(clean[:maxPathLength]) + Ellipsis
		}
	}
	return cmp.Or(string(clean), "/")
}
