package settings

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

func newSecret(app, name, value string) Record {
	return Record{Key: Key{Application: app, Kind: Secret, Name: name}, Secret: secret.String(value), Clock: 1}
}

func TestRecordHidesSecret(t *testing.T) {
	r := newSecret("shop", "KEY", "tiger")
	data, err := json.Marshal(r)
	if text := fmt.Sprintf("%v %#v %s", r, r, data); err != nil || strings.Contains(text, "tiger") {
		t.Errorf("the record prints as %s, %v", text, err)
	}
}

func TestCheckSecret(t *testing.T) {
	if err := CheckSecret(newSecret("shop", "_a1", strings.Repeat("\xff", 64<<10))); err != nil {
		t.Error(err)
	}
	for name, value := range map[string]string{
		"": "", "1A": "", "A=B": "", strings.Repeat("A", 129): "", "PORT": "", "SUPERVISOR_RELEASE": "",
		"NUL": "a\x00b", "LONG": strings.Repeat("a", 64<<10+1),
	} {
		if CheckSecret(newSecret("shop", name, value)) == nil {
			t.Errorf("the secret %q is accepted", name)
		}
	}
}

func TestCheckSecretFits(t *testing.T) {
	for _, tt := range []struct {
		apps, fitting, size int
		want                string
	}{
		{apps: 1, fitting: 8, size: 64 << 10, want: "512 KiB"},
		{apps: 20, fitting: 64, size: 64 << 10, want: "4 MiB"},
		{apps: 1, fitting: 500, want: "500 names"},
		{apps: 20, fitting: 5000, want: "5000 names"},
	} {
		var all []Record
		for i := range tt.fitting + 1 {
			all = append(all, newSecret(fmt.Sprint("app", i%tt.apps), fmt.Sprint("K", i), strings.Repeat("a", tt.size)))
		}
		if err := NewSet(all[2:]).CheckSecretFits(all[0]); err != nil {
			t.Errorf("the last secret within %s: %v", tt.want, err)
		}
		if err := NewSet(all[1:]).CheckSecretFits(all[0]); !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("the first secret beyond %s: %v", tt.want, err)
		}
		if err := NewSet(nil).CheckSecretFits(all...); !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("secrets that only together exceed %s: %v", tt.want, err)
		}
		if err := NewSet(all).CheckSecretFits(all[0]); err != nil {
			t.Errorf("a replacement beyond %s: %v", tt.want, err)
		}
	}
}

func TestRemovedSecretsMakeRoom(t *testing.T) {
	for _, tt := range []struct {
		apps, removed, present int
		name                   string
		fits                   bool
	}{
		{apps: 1, removed: 1, present: 499, name: "NEW", fits: true},
		{apps: 20, removed: 1, present: 4999, name: "NEW", fits: true},
		{apps: 1, removed: 1, present: 500, name: "K0"},
		{apps: 1, removed: maxAppSecretRecords, name: "K0", fits: true},
		{apps: 1, removed: maxAppSecretRecords, name: "NEW"},
		{apps: 20, removed: maxClusterSecretRecords, name: "NEW"},
	} {
		var all []Record
		for i := range tt.removed + tt.present {
			r := newSecret(fmt.Sprint("app", i%tt.apps), fmt.Sprint("K", i), "")
			r.IsRemoved = i < tt.removed
			all = append(all, r)
		}
		if err := NewSet(all).CheckSecretFits(newSecret("app0", tt.name, "a")); (err == nil) != tt.fits {
			t.Errorf("%+v: got the error %v", tt, err)
		}
	}
}
