package stats

import (
	"fmt"
	"os"
	"testing"
)

func TestCountSharedOnce(t *testing.T) {
	const exited = -1
	for _, tt := range []struct {
		name string
		// pss has the pages of a parent and its children, each of which has 100 resident pages.
		pss  []int
		want int
	}{
		{name: "a single process", pss: []int{10}, want: 100},
		{name: "workers with pages of their own", pss: []int{40, 50, 60}, want: 150},
		{name: "pages that other programs map too", pss: []int{10, 10}, want: 100},
		{name: "a child that has exited", pss: []int{70, 70, exited}, want: 140},
	} {
		p := newFakeProc(t)
		for i, pages := range tt.pss {
			p.process(fakeProcess{pid: 10 + i, ppid: min(i, 1) * 10, start: 1, rss: 100})
			if pages != exited {
				text := fmt.Sprintf("[rollup]\nPss: %d kB\n", pages*os.Getpagesize()>>10)
				p.write(fmt.Sprint(10+i, "/smaps_rollup"), text)
			}
		}
		all, err := readTree(p.dir, nil)
		if err != nil {
			t.Fatal(err)
		}
		size, err := all.countSharedOnce(p.dir, 10)
		if got := int(size) / os.Getpagesize(); err != nil || got != tt.want {
			t.Errorf("%s: got %d pages (%v), want %d", tt.name, got, err, tt.want)
		}
	}
}
