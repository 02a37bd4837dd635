// Package imports tests which package may import which.
package imports

import (
	"slices"
	"testing"
)

// levels lists the folders of the product from the bottom up. A package imports only from its own level and below.
var levels = []struct {
	name    string
	folders []string
}{
	{name: "the libraries", folders: []string{"lib", "rpc", "rules"}},
	{name: "the core", folders: []string{
		"process", "config", "supervisor", "cluster", "access", "state", "api", "rest", "frontend", "daemon",
	}},
	{name: "the extensions", folders: []string{"apps", "operate"}},
	{name: "the commands", folders: []string{"cli", "ctl", "supvisors", "supervisorctl", "examples"}},
}

// findLevel returns the index of a package in levels, or -1.
func findLevel(pkg string) int {
	for i, level := range levels {
		if slices.ContainsFunc(level.folders, func(folder string) bool { return in(pkg, folder) }) {
			return i
		}
	}
	return -1
}

func TestImportsPointDown(t *testing.T) {
	for _, p := range listProduct(t) {
		own := findLevel(p.name)
		if own < 0 {
			t.Errorf("%s belongs to no level: move it into one of the folders in this file", p.name)
			continue
		}
		for _, imported := range p.imports {
			switch other := findLevel(imported); {
			case other < 0:
				t.Errorf("%s must not import %s, which is not part of the product", p.name, imported)
			case other > own:
				t.Errorf("%s must not import %s: it belongs to %s, below %s",
					p.name, imported, levels[own].name, levels[other].name)
			}
		}
	}
}

// TestOnlyTheWiringImportsParts keeps the parts independent of each other.
func TestOnlyTheWiringImportsParts(t *testing.T) {
	const wiring = "cli/entrypoint"
	product := listProduct(t)
	for _, p := range product {
		for _, imported := range p.imports {
			if product[imported].isPart && p.name != wiring {
				t.Errorf("%s must not import the part %s: declare what it needs, and pass that in %s",
					p.name, imported, wiring)
			}
		}
	}
}
