package settings

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

func count(application, name string, clock int64, node string) Record {
	return Record{Key: Key{Application: application, Kind: Count, Name: name}, Value: "3", Clock: clock, Node: node}
}

func removal(r Record) Record { return Record{Key: r.Key, IsRemoved: true, Clock: r.Clock + 1} }

func TestMergeInAnyOrder(t *testing.T) {
	winners := []Record{
		count("mail", "send", 1, "n1"),
		removal(count("shop", "api", 6, "n1")),
		count("shop", "tie", 7, "n2"),
		count("shop", "web", 9, "n1"),
		{Key: Key{Application: "shop", Kind: Reset}, Clock: 5},
		{Key: Key{Application: "shop", Kind: "unknown"}, Clock: 6},
	}
	losers := []Record{
		count("shop", "api", 6, "n1"),
		count("shop", "tie", 7, "n1"),
		count("shop", "web", 8, "n2"),
		count("shop", "before the reset", 4, "n1"),
		{Key: Key{Application: "shop", Kind: Reset}, Clock: 2},
	}
	records := slices.Concat(winners, losers, winners)
	rnd := rand.New(rand.NewPCG(1, 1))
	for range 200 {
		rnd.Shuffle(len(records), func(i, j int) { records[i], records[j] = records[j], records[i] })
		at := rnd.IntN(len(records))
		s, _ := NewSet(records[:at]).Merge(NewSet(records[at:]).All())
		if !slices.Equal(s.All(), winners) || s.Clock() != 9 {
			t.Fatalf("merging %v gives %v with the clock %d", records, s.All(), s.Clock())
		}
	}
}

func TestMergeReportsChangesAndKeepsTheOriginal(t *testing.T) {
	records := []Record{count("mail", "send", 1, "n1"), count("shop", "web", 1, "n1")}
	s := NewSet(records)
	_, changed := s.Merge([]Record{records[0], removal(records[1]), count("shop", "api", 1, ""), count("new", "a", 1, "")})
	if want := []string{"shop", "new"}; !slices.Equal(changed, want) {
		t.Errorf("changed applications: got %v, want %v", changed, want)
	}
	if !slices.Equal(s.All(), records) {
		t.Errorf("the original has become %v", s.All())
	}
}

func TestReadersOmitRemovals(t *testing.T) {
	api, web, old := count("shop", "api", 1, "n1"), count("shop", "web", 1, "n1"), count("shop", "old", 1, "n1")
	s := NewSet([]Record{web, api, removal(old), {Key: Key{Application: "shop", Kind: Port}, Clock: 1}})
	if got, ok := s.Get(web.Key); !ok || got != web {
		t.Errorf("Get(web) = %v, %v", got, ok)
	}
	if got, ok := s.Get(old.Key); ok || got != (Record{}) {
		t.Errorf("Get(old) = %v, %v", got, ok)
	}
	if got := s.List("shop", Count); !slices.Equal(got, []Record{api, web}) {
		t.Errorf("List = %v", got)
	}
}

func TestStampsCoverTheirRecords(t *testing.T) {
	send, web := count("mail", "send", 1, "n1"), count("shop", "web", 1, "n1")
	if value := web.Stamp().Value; value != "" {
		t.Errorf("the stamp has the value %q", value)
	}
	stored := NewSet([]Record{send.Stamp(), web.Stamp()})
	current := NewSet([]Record{send, removal(web)})
	if !stored.CoversApplication(current, "mail") || stored.CoversApplication(current, "shop") {
		t.Error("the stamps must cover mail, but not shop")
	}
	if got := current.MissingIn(stored); !slices.Equal(got, []Record{removal(web)}) {
		t.Errorf("MissingIn = %v", got)
	}
}

func TestLineageForgetsItsOldestMember(t *testing.T) {
	var full Lineage
	for i := range maxMembers {
		full = full.With(strconv.Itoa(i)).With("0")
	}
	next := full.With("new")
	if len(next.Members) != maxMembers || next.Has("0") || !next.Has("1") || !next.Has("new") {
		t.Errorf("the members are %v", next.Members)
	}
	if !full.Has("0") || full.Has("new") {
		t.Errorf("the original has become %v", full.Members)
	}
}

func TestHasSameRecords(t *testing.T) {
	key := Key{Application: "shop", Kind: Secret, Name: "TOKEN"}
	first := NewSet([]Record{{Key: key, Secret: "a", Clock: 1}})
	unrelated, _ := first.Merge([]Record{{Key: Key{Application: "mail", Kind: Reset}, Clock: 2}})
	removed, _ := first.Merge([]Record{{Key: key, IsRemoved: true, Clock: 2}})
	if !first.Of("shop").HasSameRecords(unrelated, "shop") || !first.HasSameRecords(NewSet(first.All()), "shop") {
		t.Error("the same records count as different")
	}
	if first.HasSameRecords(removed, "shop") || first.HasSameRecords(unrelated, "mail") {
		t.Error("different records count as the same")
	}
}
