package recent

import "testing"

func TestMapKeepsWhatIsUsed(t *testing.T) {
	const loaded, stored = -1, -2
	var m Map[int, int]
	m.Store(loaded, 7)
	for i := range 3 * Limit {
		m.Store(i, i)
		m.Store(stored, i)
		if m.Get(loaded) != 7 {
			t.Fatalf("an entry in use is gone after %d others", i)
		}
	}
	all := m.Snapshot()
	if oldest := 2*Limit + 2; len(all) != Limit || all[oldest] != oldest {
		t.Errorf("the map has %d entries, want the last %d", len(all), Limit)
	}
	if value, ok := m.LoadAndDelete(stored); !ok || value != 3*Limit-1 {
		t.Errorf("LoadAndDelete = %d, %v, want the last value", value, ok)
	}
	if _, ok := m.Load(stored); ok {
		t.Error("a deleted entry is still there")
	}
}
