package pattern

import (
	"slices"
	"strings"
	"testing"
)

func TestHas(t *testing.T) {
	names := []string{"cat", "shop:db", "shop:web_01", "shop:web_02", "shop:web_10", "[odd"}
	for patterns, want := range map[string]string{
		"":                    "cat shop:db shop:web_01 shop:web_02 shop:web_10 [odd",
		"cat":                 "cat",
		"c?t":                 "cat",
		"shop:*":              "shop:db shop:web_01 shop:web_02 shop:web_10",
		"*_0[12]":             "shop:web_01 shop:web_02",
		"!shop:*":             "cat [odd",
		"shop:* !shop:db !*1": "shop:web_02 shop:web_10",
		"web*":                "",
		"[odd":                "[odd",
		Quote("[odd"):         "[odd",
		Quote("c?t"):          "",
	} {
		list := List(strings.Fields(patterns))
		got := slices.DeleteFunc(slices.Clone(names), func(n string) bool { return !list.Has(n) })
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %v, want %s", patterns, got, want)
		}
	}
}

func TestHasAll(t *testing.T) {
	for patterns, want := range map[string]bool{
		"":                true,
		"*":               true,
		"shop:*":          true,
		"sh*":             true,
		"s?op:*":          true,
		"*:*":             true,
		"cat shop:*":      true,
		"!cat":            true,
		"* !shopping:web": true,
		"shop":            false,
		"shop:web":        false,
		"shop:?":          false,
		"shop:w*":         false,
		"shop*:w*":        false,
		`shop:\*`:         false,
		"[odd*":           false,
		"!shop":           false,
		"!shop:web":       false,
		"shop:* !shop:db": false,
		"* !*-secret":     false,
		"* !sho*":         false,
		"* !s?op:web":     false,
		"shop:* !shop:*":  false,
	} {
		if got := List(strings.Fields(patterns)).HasAll("shop"); got != want {
			t.Errorf("%q: %v", patterns, got)
		}
	}
}
