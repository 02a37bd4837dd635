package config

import (
	"bytes"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestHashGroupIsStable pins the hashes that commit 6b3611c computes. The agent API stores them in definitions.json,
// and gives a group a new record_id if its hash differs. Never regenerate the golden file.
func TestHashGroupIsStable(t *testing.T) {
	cfg, err := Load("testdata/every_option.conf", Flags{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	for _, group := range cfg.Groups {
		fmt.Fprintf(&got, "%s %x\n", group.Name, HashGroup(group))
	}
	want, err := os.ReadFile("testdata/group_hashes.golden")
	if err != nil {
		t.Fatal(err)
	}
	if got.String() != string(want) {
		t.Errorf("the hashes have changed\ngot:\n%swant:\n%s", got.String(), want)
	}
}

// A path or a variable of the daemon may hold any bytes.
func TestHashOfBytesThatAreNotUTF8(t *testing.T) {
	for _, c := range []struct {
		value any
		want  string
	}{
		{value: "/srv/caf\xe9", want: `"/srv/caf\ufffd"`},
		{value: []any{1, map[string]string{"A": "\xff"}}, want: `[1,{"A":"\ufffd"}]`},
		{value: "\ufffd", want: "\"\ufffd\""},
	} {
		if got := marshalForHash(c.value); string(got) != c.want {
			t.Errorf("%q is hashed as %+q, want %+q", c.value, got, c.want)
		}
	}
}

// TestHashIgnoresGoDeclarations hashes a later version of a struct, whose fields were renamed, reordered, moved into an
// embedded struct, and added.
func TestHashIgnoresGoDeclarations(t *testing.T) {
	type Moved struct {
		Renamed string `json:"Command"`
	}
	type later struct {
		Retries int               `json:"Retries"`
		Labels  map[string]string `json:"Labels"`
		Hooks   [3]string         `json:"Hooks"`
		Moved
		Priority int `json:"Priority"`
	}
	members := slices.Concat(required("Priority"), inSection("Care", required("Command")),
		[]layout{{name: "Hooks", length: 2}})
	standard := later{Retries: 3}
	const compact = `Priority{1}Care{Command{"cat"}}Hooks{,"a",""`
	const json = `{"Priority":1,"Command":"cat","Hooks":["a",""`

	for _, tc := range []struct {
		name                  string
		change                func(*later)
		wantCompact, wantJSON string
	}{
		{"defaults", func(*later) {}, compact + `}`, json + `]}`},
		{"new option is set", func(l *later) { l.Retries = 4 }, compact + `}Retries{4}`, json + `],"Retries":4}`},
		{"new option is zero", func(l *later) { l.Retries = 0 }, compact + `}Retries{0}`, json + `],"Retries":0}`},
		{"new hook is set", func(l *later) { l.Hooks[2] = "c" }, compact + `,"c"}`, json + `,"c"]}`},
		{"new map is empty", func(l *later) { l.Labels = map[string]string{} }, compact + `}`, json + `]}`},
		{
			"new map is set", func(l *later) { l.Labels = map[string]string{"b": "", "a": "1"} },
			compact + `}Labels{a{"1"}b{""}}`, json + `],"Labels":{"a":"1","b":""}}`,
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			value := later{Retries: 3, Hooks: [3]string{"a"}, Moved: Moved{Renamed: "cat"}, Priority: 1}
			tc.change(&value)
			h := hashValue{value: reflect.ValueOf(value), layout: &layout{members: members}}
			h.defaultValue = reflect.ValueOf(standard)
			var gotCompact, gotJSON bytes.Buffer
			writeCompact(&gotCompact, h)
			writeJSON(&gotJSON, h)
			if got := gotCompact.String(); got != tc.wantCompact {
				t.Errorf("compact notation: got %s, want %s", got, tc.wantCompact)
			}
			if got := gotJSON.String(); got != tc.wantJSON {
				t.Errorf("JSON notation: got %s, want %s", got, tc.wantJSON)
			}
		})
	}
}

func TestDefaultSpec(t *testing.T) {
	for _, tc := range []struct {
		name, options string
		want          time.Duration
	}{
		{"option has no effect", "", 0},
		{"option has an effect", "ready_check=notify\nready_timeout=5\n", time.Minute},
	} {
		t.Run(tc.name, func(t *testing.T) {
			spec := only(t, mustLoad(t, daemon+"[program:p]\ncommand=/bin/cat\n"+tc.options))
			if got := defaultSpec(spec).ReadyTimeout; got != tc.want {
				t.Errorf("default of ready_timeout: got %v, want %v", got, tc.want)
			}
		})
	}
}
