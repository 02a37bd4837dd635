package appdata

import "testing"

func TestOperationsOf07AreKnown(t *testing.T) {
	for sent, want := range map[operation]operation{"restore-state": opRestore, "restore": opRestore, "save": opSave} {
		if got := convertFrom07(sent); got != want {
			t.Errorf("%s stands for %s, want %s", sent, got, want)
		}
	}
}
