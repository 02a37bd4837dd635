package datadir

import (
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/sticky"
)

func TestAddCopySurvivesInterruptionAfterEachStep(t *testing.T) {
	for steps, hasFinished := 1, false; !hasFinished; steps++ {
		l := newLab(t)
		add := func() {
			writeFiles(t, l.IncomingCopy()+"/data", newFiles)
			must(t, l.AddCopy(Copy{Claim: first, Time: time.Now()}))
		}
		add()
		add()
		hasFinished = l.interrupt(steps, add)
		isDamaged := func(c Copy) bool { return !maps.Equal(readFiles(l.CopyPath(c.Number)+"/data"), newFiles) }
		if copies := l.Copies(); len(copies) < 2 || slices.ContainsFunc(copies, isDamaged) {
			t.Errorf("after %d steps, a copy is missing or damaged: %v", steps, copies)
		}
		add()
		if got := l.copyNumbers(); len(got) != 2 || got[1] != 1 {
			t.Errorf("after %d steps and another copy, the folders are %v, want the newest and the first", steps, got)
		}
	}
}

func TestOlderCopyStaysAboutOneDayOld(t *testing.T) {
	var copies []Copy
	for hour := range 200 {
		now := time.Time{}.Add(time.Duration(hour) * time.Hour)
		kept := chooseOlderCopies(copies, now)
		copies = slices.DeleteFunc(copies, func(c Copy) bool { return !slices.Contains(kept, c.Number) })
		copies = slices.Insert(copies, 0, Copy{Number: hour, Time: now})
		if age := hour - copies[len(copies)-1].Number; len(copies) > 3 || age < min(hour, 16) || age > 32 {
			t.Fatalf("after %d hours, there are %d copies, and the oldest is %d hours old", hour, len(copies), age)
		}
	}
}

func TestLastCopyBeforeRestoreStays(t *testing.T) {
	l, restored := newLab(t), first.Next("other", "restored")
	for _, claim := range []sticky.Claim{first, first, first, restored, restored} {
		writeFiles(t, l.IncomingCopy()+"/data", newFiles)
		must(t, l.AddCopy(Copy{Claim: claim, Time: time.Now()}))
	}
	if got, want := l.copyNumbers(), []int{5, 3, 1}; !slices.Equal(got, want) {
		t.Errorf("got the copies %v, want %v", got, want)
	}
	must(t, l.DropOlderCopy())
	must(t, l.DropOlderCopy())
	if got, want := l.copyNumbers(), []int{5, 3}; !slices.Equal(got, want) {
		t.Errorf("on a full disk: got the copies %v, want %v", got, want)
	}
}

func TestBorrowedCopyIsGivenUpBeforeTheDataIsLive(t *testing.T) {
	for steps, hasFinished := 1, false; !hasFinished; steps++ {
		l := newLab(t)
		for _, files := range []map[string]string{oldFiles, newFiles} {
			writeFiles(t, l.IncomingCopy()+"/data", files)
			must(t, l.AddCopy(Copy{Claim: first, Time: time.Now()}))
		}
		must(t, os.Link(l.CopyPath(2)+"/data/only-new", l.CopyPath(1)+"/data/only-new"))
		must(t, l.stage(second, func(r *Record) error {
			r.BorrowedCopy = 2
			return decideNow(r)
		}))
		hasFinished = l.interrupt(steps, l.finish)
		l.finish()
		l.checkLive()
		if got := readFiles(l.CopyRemains(second) + "/copy-1/data"); len(l.copyNumbers()) > 0 || !maps.Equal(got, oldFiles) {
			t.Fatalf("after %d steps, the copies are %v, and %v is set aside", steps, l.copyNumbers(), got)
		}
	}
}
