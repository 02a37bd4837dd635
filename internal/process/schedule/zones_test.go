package schedule

import (
	"archive/zip"
	"io/fs"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// builtInZones returns all zones of Go's own database, which the daemon has built in. Unlike those of most hosts, they
// describe the coming years by rules and not by dates.
func builtInZones(t *testing.T) (zones []*time.Location) {
	t.Helper()
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Skipf("needs the go command: %v", err)
	}
	database, err := zip.OpenReader(filepath.Join(strings.TrimSpace(string(goroot)), "lib", "time", "zoneinfo.zip"))
	if err != nil {
		t.Skipf("needs the time zones of a complete Go installation: %v", err)
	}
	defer database.Close()
	for _, file := range database.File {
		data, err := fs.ReadFile(database, file.Name)
		if err != nil {
			t.Fatal(err)
		}
		zone, err := time.LoadLocationFromTZData(file.Name, data)
		if err != nil {
			t.Fatal(err)
		}
		zones = append(zones, zone)
	}
	return zones
}

// TestAllZonesForThirtyYears hangs if Next does. No zone changes its offset at these dates and times.
func TestAllZonesForThirtyYears(t *testing.T) {
	const firstYear, years = 2027, 30
	for _, zone := range builtInZones(t) {
		yearly, noon := mustParse(t, "@yearly", zone), mustParse(t, "0 12 * * *", zone)
		for year := firstYear; year <= firstYear+years; year++ {
			newYear := time.Date(year, time.January, 1, 0, 0, 0, 0, zone)
			if got, want := yearly.Next(newYear), newYear.AddDate(1, 0, 0); !got.Equal(want) {
				t.Fatalf("in %s, @yearly follows %v with %v, want %v", zone, newYear, got, want)
			}
			for day := 29; day <= 33; day++ {
				last := time.Date(year, time.December, day, 12, 0, 0, 0, zone)
				if got, want := noon.Next(last), last.AddDate(0, 0, 1); !got.Equal(want) {
					t.Fatalf("in %s, the daily run follows %v with %v, want %v", zone, last, got, want)
				}
			}
		}
	}
}

func mustParse(t *testing.T, text string, zone *time.Location) *Schedule {
	t.Helper()
	s, err := Parse(text, zone)
	if err != nil {
		t.Fatal(err)
	}
	return s
}
