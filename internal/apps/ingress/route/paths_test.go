package route

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestFailedPathsAreHarmlessText(t *testing.T) {
	for path, want := range map[string]string{
		"":                         "/",
		"/a%20b?token=1":           "/a%20b",
		"/cart;jsessionid=1":       "/cart",
		"/\x1b[2J\n\u202e":         "/%1B%5B2J%0A%E2%80%AE",
		"/<b>@here/http://x`":      "/%3Cb%3E%40here/http%3A//x%60",
		strings.Repeat("/a", 9000): strings.Repeat("/a", 60) + "...",
	} {
		var paths FailedPaths
		paths.Add(FailedPath{Method: "`x`", Path: path, Count: 1})
		paths.Add(paths[0])
		if !slices.Equal(paths, FailedPaths{{Method: "OTHER", Path: want, Count: 2}}) {
			t.Errorf("got %v, want %s twice", paths, want)
		}
	}
}

func TestFrequentPathSurvivesManyOthers(t *testing.T) {
	var paths FailedPaths
	for i := range 10000 {
		paths.Add(FailedPath{Method: "GET", Path: fmt.Sprint("/item/", i), Status: 500, Count: 1})
		if i >= 5000 && i%10 == 0 {
			paths.Add(FailedPath{Method: "POST", Path: "/pay", Status: 502, Count: 1})
		}
	}
	top := MostFrequent(paths, 2)
	if len(paths) > maxPaths || top[0].String() != "POST /pay: status 502, 500 times" || top[1].Count != 1 {
		t.Errorf("the most frequent of %d paths are %v", len(paths), top)
	}
}
