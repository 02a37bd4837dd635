package ini

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// TestLocalTime checks that local time matches libc in summer and winter for various values of TZ.
func TestLocalTime(t *testing.T) {
	// Package time reads TZ only once, so each case runs in a child process.
	if name := os.Getenv("INI_TEST_ZONE"); name != "" {
		time.Local = LocalTime()
		for _, at := range []int64{1_700_000_000, 1_720_000_000} {
			fmt.Println(time.Unix(at, 0).Format(time.DateTime))
		}
		os.Exit(0)
	}
	own := t.TempDir()
	if data, err := os.ReadFile("/usr/share/zoneinfo/Asia/Tokyo"); err == nil {
		if err := os.WriteFile(filepath.Join(own, "Here"), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	// Each case has the value of TZ, or "-" if it is unset, and the two times that libc prints.
	for _, c := range [][3]string{
		{"JST-9", "2023-11-15 07:13:20", "2024-07-03 18:46:40"},
		{":JST-9", "2023-11-15 07:13:20", "2024-07-03 18:46:40"},
		{"EST5EDT,M3.2.0,M11.1.0", "2023-11-14 17:13:20", "2024-07-03 05:46:40"},
		{"XYZ5XYD", "2023-11-14 17:13:20", "2024-07-03 05:46:40"},
		{"NZST-12NZDT,M9.5.0,M4.1.0/3", "2023-11-15 11:13:20", "2024-07-03 21:46:40"},
		{"<+0545>-5:45", "2023-11-15 03:58:20", "2024-07-03 15:31:40"},
		{"CET-1CEST,J60/2,J300/3", "2023-11-14 23:13:20", "2024-07-03 11:46:40"},
		{"UTC", "2023-11-14 22:13:20", "2024-07-03 09:46:40"},
		{"", "2023-11-14 22:13:20", "2024-07-03 09:46:40"},
		{"No/Such_Place", "2023-11-14 22:13:20", "2024-07-03 09:46:40"},
		{"Europe/Paris", "", ""},
		{":Europe/Paris", "", ""},
		{"/usr/share/zoneinfo/Europe/Paris", "", ""},
		{"Here", "", ""},
		{"-", "", ""},
	} {
		env := []string{"TZDIR=" + own, "INI_TEST_ZONE=x"}
		if c[0] != "Here" {
			env = env[1:]
		}
		if c[0] != "-" {
			env = append(env, "TZ="+c[0])
		}
		cmd := exec.Command(os.Args[0], "-test.run=^TestLocalTime$")
		cmd.Env = env
		got, err := cmd.Output()
		if err != nil {
			t.Fatal(err)
		}
		if want := c[1] + "\n" + c[2] + "\n"; c[1] != "" && string(got) != want {
			t.Errorf("TZ=%s: %s, want %s", c[0], got, want)
		}
		libc := exec.Command("/bin/sh", "-c", "for at in 1700000000 1720000000; do date -d @$at '+%F %T'; done")
		libc.Env = env
		if want, err := libc.Output(); err == nil && string(got) != string(want) {
			t.Errorf("TZ=%s: %s, libc has %s", c[0], got, want)
		}
	}
}
