package configfiles

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

func TestDamagedSetIsLeftOut(t *testing.T) {
	const applied, halved = "[program:db]\ncommand=sleep 7002\n", "[program:db]\ncommand=sleep 70"
	version := func(text string) string {
		return fmt.Sprintf(`{"number": 1, "sum": %q}`, SumFiles(map[string][]byte{"a.conf": []byte(text)}))
	}
	holds := func(field, text string) string {
		return `"holdings": {"set main": {` + fmt.Sprintf(field, version(text)) + `}}`
	}
	committed := "{" + holds(`"settled": %s`, applied) + "}"
	changes := func(base string) string {
		return fmt.Sprintf(`{"base": "%x", %s}`, sha256.Sum256([]byte(base)), holds(`"trial": {"version": %s}`, applied))
	}
	for _, tt := range []struct {
		name, text string
		records    map[string]string
		isUsed     bool
	}{
		{"intact", applied, map[string]string{RolloutsFile: committed}, true},
		{"halved", halved, map[string]string{RolloutsFile: committed}, false},
		{"damaged records", halved, map[string]string{RolloutsFile: "{", "copies/" + RolloutsFile: committed}, false},
		{"a trial", halved, map[string]string{RolloutsFile: "{}", RolloutChangesFile: changes("{}")}, false},
		{"void changes", halved, map[string]string{RolloutsFile: "{}", RolloutChangesFile: changes("{ }")}, true},
		{"a reused number", halved, map[string]string{RolloutsFile: "{" + holds(`"settled": %s`, applied) +
			`, "rollouts": [{"subject": "set main", "to": ` + version(halved) + "}]}"}, true},
		{"no records", applied, nil, true},
		{"zeros without records", "\x00\x00\x00", nil, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			if tt.records != nil {
				writeFile(t, dir, "state/sets/main/1/"+SealFile, "")
			}
			for name, text := range tt.records {
				writeFile(t, dir, filepath.Join("state", name), text)
			}
			cfg := loadWithSet(t, dir, "", tt.text)
			if isUsed := len(cfg.Groups) > 0; isUsed != tt.isUsed {
				t.Errorf("the set is used: got %t, want %t", isUsed, tt.isUsed)
			}
		})
	}
}

func TestEditedSetIsUsedUntilSealed(t *testing.T) {
	const applied, edited = "[program:db]\ncommand=sleep 7002\n", "[program:db]\ncommand=sleep 7003\n"
	filesOf := func(text string) map[string][]byte { return map[string][]byte{"a.conf": []byte(text)} }
	sum := SumFiles(filesOf(applied))
	golden, err := os.ReadFile("testdata/set-seal.golden")
	if err != nil {
		t.Fatal(err)
	}
	if seal := Seal(filesOf(edited), sum); string(seal) != string(golden) || len(Seal(filesOf(applied), sum)) > 0 {
		t.Errorf("the format of the seal has changed: got %q, want %q", seal, golden)
	}
	for _, tt := range []struct {
		name, text string
		seal       *string
		isDamaged  bool
	}{
		{"edited without a seal", edited, nil, false},
		{"zeros without a seal", "\x00\x00\x00", nil, true},
		{"empty without a seal", "", nil, true},
		{"edited before the seal", edited, new(string(golden)), false},
		{"edited again", edited + "; note\n", new(string(golden)), true},
		{"edit undone", applied, new(string(golden)), false},
		{"edited after the seal", edited, new(""), true},
		{"intact with a damaged seal", applied, new("\x00"), false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			writeFile(t, dir, "state/"+RolloutsFile,
				fmt.Sprintf(`{"holdings": {"set main": {"settled": {"number": 1, "sum": %q}}}}`, sum))
			if tt.seal != nil {
				writeFile(t, dir, "state/sets/main/1/.seal", *tt.seal)
			}
			cfg := loadWithSet(t, dir, "", tt.text)
			if set := cfg.Sets[0]; set.IsLeftOut != tt.isDamaged || (len(cfg.Groups) == 0) != tt.isDamaged {
				t.Errorf("got %+v with %d groups, want damage: %t", set, len(cfg.Groups), tt.isDamaged)
			}
		})
	}
}

// Otherwise, doctor would advise an update.
func TestLeftOutSetHasNoChangedFiles(t *testing.T) {
	dir := t.TempDir()
	before := loadWithSet(t, dir, "", "[program:db]\ncommand=sleep 7002\n")
	if changed := config.ChangedFiles(before, loadWithSet(t, dir, "", "\x00")); len(changed) > 0 {
		t.Errorf("got the changed files %q, want none", changed)
	}
}
