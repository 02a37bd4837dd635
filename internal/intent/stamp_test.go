package intent

import (
	"testing"
	"time"
)

func TestAdmits(t *testing.T) {
	at := func(id uint64, second int64) Stamp { return Stamp{ID: id, Began: time.Unix(second, 0)} }
	none := Record{Name: web}
	restarted := none.AfterRestart(at(1, 10))
	for _, c := range []struct {
		name   string
		record Record
		start  Stamp
		want   bool
	}{
		{"no stop", none, at(1, 10), true},
		{"a later stop", none.AfterStop(at(2, 11)), at(1, 10), false},
		{"an earlier stop", none.AfterStop(at(2, 9)), at(1, 10), true},
		{"a start without a stamp", none.AfterStop(at(2, 11)), Stamp{}, true},
		{"a late call of an earlier stop", none.AfterStop(at(2, 11)).AfterStop(at(3, 9)), at(1, 10), false},
		{"an order of the cluster", none.AfterStop(Stamp{}), at(1, 10), true},
		{"the restart's own stop", restarted, at(1, 9), true},
		{"a later restart", restarted.AfterRestart(at(2, 11)), at(1, 10), true},
		{"a stop between the halves", restarted.AfterStop(at(2, 11)), at(1, 10), false},
		{"a second half that was long under way", restarted.AfterStop(at(2, 11)), at(1, 15), false},
		{"an order between the halves", restarted.AfterStop(Stamp{}), at(1, 15), false},
		{"a start after that order", restarted.AfterStop(Stamp{}), at(3, 11), true},
		{"an earlier stop between the halves", restarted.AfterStop(at(2, 9)), at(1, 10), true},
		{"a restart after the stop", none.AfterStop(at(2, 11)).AfterRestart(at(3, 12)), at(1, 10), true},
		{"an order after two restarts", restarted.AfterRestart(at(2, 9)).AfterStop(Stamp{}), at(1, 10), false},
	} {
		if got := (Book{c.record}).Admits(web, "n1", c.start); got != c.want {
			t.Errorf("%s: Admits is %v, want %v", c.name, got, c.want)
		}
	}
}
