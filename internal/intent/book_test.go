package intent

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

var (
	web   = process.Namespec{Group: "shop", Process: "web"}
	other = process.Namespec{Group: "shop", Process: "other"}
)

func record(name process.Namespec, node string, want Want, clock int64, writer string) Record {
	return Record{Name: name, Node: node, Want: want, Version: Version{Clock: clock, Writer: writer}}
}

func TestBook(t *testing.T) {
	n1, n2 := record(web, "n1", NoWish, 0, ""), record(web, "n2", NoWish, 0, "")
	for _, c := range []struct {
		name         string
		book         Book
		onN1         Want
		stoppedNodes []string
		isEverywhere bool
	}{
		{name: "empty"},
		{name: "one node", book: Book{record(web, "n1", Stop, 0, ""), n2}, onN1: Stop, stoppedNodes: []string{"n1"}},
		{name: "another node", book: Book{n1, record(web, "n2", Stop, 0, "")}, stoppedNodes: []string{"n2"}},
		{name: "another process", book: Book{n1, record(other, "", Stop, 1, "a")}},
		{name: "the cluster", book: Book{record(web, "", Stop, 0, "")}, onN1: Stop, isEverywhere: true},
		{
			name: "a later stop in the cluster",
			book: Book{record(web, "", Stop, 2, "a"), record(web, "n1", Run, 1, "b"), n2},
			onN1: Stop, stoppedNodes: []string{"n1", "n2"}, isEverywhere: true,
		},
		{
			name: "a later start on one node",
			book: Book{record(web, "n1", Run, 2, "a"), record(web, "", Stop, 1, "b"), n2},
			onN1: Run, stoppedNodes: []string{"n2"},
		},
		{name: "equal clocks", book: Book{record(web, "", Run, 1, "b"), record(web, "", Stop, 1, "a")}, onN1: Run},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := c.book.Resolve(web, "n1").Want; got != c.onN1 {
				t.Errorf("on n1, the wish is %v, want %v", got, c.onN1)
			}
			if got := c.book.StoppedNodes(); !slices.Equal(got, c.stoppedNodes) {
				t.Errorf("it is stopped on %v, want %v", got, c.stoppedNodes)
			}
			if got := c.book.IsStoppedEverywhere(); got != c.isEverywhere {
				t.Errorf("IsStoppedEverywhere is %v", got)
			}
		})
	}
}
