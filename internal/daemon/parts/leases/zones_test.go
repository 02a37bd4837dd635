package leases

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestOtherHostsCanLoadZone(t *testing.T) {
	// This is a zone file of version 1, with no transition and one type: nine hours east, named JST.
	const tokyo = "TZif\x00" + "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00" +
		"\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x04" +
		"\x00\x00\x7e\x90\x00\x00JST\x00"
	copied, linked := filepath.Join(t.TempDir(), "localtime"), filepath.Join(t.TempDir(), "localtime")
	if err := os.WriteFile(copied, []byte(tokyo), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("../usr/share/zoneinfo/Asia/Tokyo", linked); err != nil {
		t.Fatal(err)
	}
	for name, wantHours := range map[string]int{"Asia/Tokyo": 9, copied: 9, linked: 9, "UTC": 0, copied + ".missing": 0} {
		zone, err := describeZone(name).Load()
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if _, offset := time.Now().In(zone).Zone(); offset != wantHours*3600 {
			t.Errorf("%s: got the offset %d s, want %d h", name, offset, wantHours)
		}
	}
}
