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

func TestCopyAheadIsNeitherPrunedNorDroppedNorBorrowed(t *testing.T) {
	l, now := newLab(t), time.Now()
	add := func(claim sticky.Claim, count int64) {
		now = now.Add(copySpacing)
		writeFiles(t, l.IncomingCopy()+"/data", newFiles)
		must(t, l.AddCopy(Copy{Claim: claim, Time: now, Counter: sticky.Counter{"n2": count}}))
	}
	add(first, 8)
	add(first, 9)
	must(t, l.KeepCopyAhead(2))
	if l.Copies()[1].IsNewerThan(first, sticky.Counter{}) {
		t.Error("the earlier copy would be the next problem once the user has deleted the newer one")
	}
	for _, claim := range []sticky.Claim{first, first, second, second.Next("n1", "third")} {
		add(claim, 1)
		must(t, l.DropOlderCopy())
		must(t, l.DropOlderCopy())
	}
	if ahead := l.CopiesAhead(); len(ahead) != 1 || ahead[0].Number != 2 || l.CheckBorrowing() == nil {
		t.Fatalf("the copies ahead are %v, and borrowing returns %v", ahead, l.CheckBorrowing())
	}
	must(t, os.RemoveAll(l.CopyPath(2)))
	must(t, l.CheckBorrowing())
}

func TestCopyIsNewerOnlyThanLowerCounterOfItsGeneration(t *testing.T) {
	two := sticky.Counter{"n2": 2}
	for name, tt := range map[string]struct {
		claim        sticky.Claim
		data, copied sticky.Counter
		want         bool
	}{
		"same":                   {claim: first, data: two, copied: two},
		"interrupted copy":       {claim: first, data: two.Raise("n2"), copied: two},
		"other receiver":         {claim: first, data: two.Raise("n3"), copied: two},
		"mark of older release":  {claim: first, copied: two},
		"copy of older release":  {claim: first, data: two},
		"next generation":        {claim: second, data: sticky.Counter{}, copied: two},
		"disk before first copy": {claim: first, data: sticky.Counter{}, copied: two, want: true},
		"older disk":             {claim: first, data: sticky.Counter{"n2": 1, "n3": 9}, copied: two, want: true},
	} {
		if got := (Copy{Claim: first, Counter: tt.copied}).IsNewerThan(tt.claim, tt.data); got != tt.want {
			t.Errorf("%s: IsNewerThan = %v, want %v", name, got, tt.want)
		}
	}
}

func TestMarkSurvivesInterruptedOrFailedRaise(t *testing.T) {
	l := newLab(t)
	raise := func() error {
		_, err := l.RaiseCounter(first, l.Counter(first), "n2")
		return err
	}
	check := func(want int64) {
		t.Helper()
		if got := l.Counter(first); !l.Mark().Live.Is(first) || got == nil || got["n2"] != want {
			t.Fatalf("the mark is %+v with the counter %v, want live data with the count %d", l.Mark(), got, want)
		}
	}
	for steps := range 3 {
		l.interrupt(steps+1, func() { must(t, raise()) })
		check(int64(steps))
	}
	if _, err := l.RaiseCounter(first, sticky.Counter{"n2": 7}, "n2"); err == nil {
		t.Error("the counter was raised although the receiver has compared another one")
	}
	must(t, os.Mkdir(l.folders[Shared]+"/"+nextClaimFile, 0o700))
	if raise() == nil {
		t.Error("the counter was raised although the mark cannot be written")
	}
	must(t, l.Update(func(r *Record) { r.Mark.Live = sticky.Claim{} })) // As after the loss of the state folder.
	l.boot()
	check(2)
}
