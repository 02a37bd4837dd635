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
		"process", "intent", "config", "supervisor", "cluster", "access", "state", "api", "rest", "frontend", "daemon",
	}},
	{name: "the extensions", folders: []string{"apps", "operate"}},
	{name: "the commands", folders: []string{"cli", "ctl", "supvisors", "supervisorctl", "examples"}},
}

// An upwardImport is an exception to the levels.
type upwardImport struct{ from, to string }

// upwardImports gives the reason for each exception. The list may only shrink.
var upwardImports = map[upwardImport]string{
	{from: "api/doctor", to: "apps/rollout"}: "The diagnosis of a deploy reads most of a roll-out, so a type of its own " +
		"would be a copy. Package rollout is a pure core, and brings in nothing else of the apps.",
}

func isException(from, to string) bool { return upwardImports[upwardImport{from: from, to: to}] != "" }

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
			case other > own && !isException(p.name, imported):
				t.Errorf("%s must not import %s: it belongs to %s, below %s",
					p.name, imported, levels[own].name, levels[other].name)
			}
		}
	}
}

func TestExceptionsAreNeeded(t *testing.T) {
	product := listProduct(t)
	for exception := range upwardImports {
		if !slices.Contains(product[exception.from].imports, exception.to) {
			t.Errorf("%s no longer imports %s: remove the exception", exception.from, exception.to)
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
