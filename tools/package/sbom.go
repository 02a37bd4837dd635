package main

import (
	"debug/buildinfo"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// component is an entry in a CycloneDX document. See https://cyclonedx.org/docs/1.5/json/.
type component struct {
	Type    string `json:"type"`
	Ref     string `json:"bom-ref,omitempty"`
	Name    string `json:"name"`
	Version string `json:"version"`
	PURL    string `json:"purl,omitempty"`
}

// sbom is a software bill of materials. It holds the components of all programs by package URL.
type sbom map[string]component

// addBinaries adds the modules that are listed in the build information of the binaries in tree.
func (b sbom) addBinaries(tree string) error {
	names, err := filepath.Glob(filepath.Join(tree, "bin", "*"))
	if err != nil {
		return err
	}
	for _, name := range names {
		info, err := buildinfo.ReadFile(name)
		if err != nil {
			return err
		}
		b.addLibrary("golang", "std", strings.TrimPrefix(info.GoVersion, "go"))
		for _, m := range info.Deps {
			b.addLibrary("golang", m.Path, m.Version)
		}
	}
	return nil
}

func (b sbom) addLibrary(kind, name, version string) {
	purl := "pkg:" + kind + "/" + name + "@" + version
	b[purl] = component{Type: "library", Ref: purl, Name: name, Version: version, PURL: purl}
}

func (b sbom) write(name string, r release) error {
	var components []component
	for _, purl := range slices.Sorted(maps.Keys(b)) {
		components = append(components, b[purl])
	}
	data, err := json.MarshalIndent(map[string]any{
		"bomFormat":   "CycloneDX",
		"specVersion": "1.5",
		"version":     1,
		"metadata": map[string]any{
			"timestamp": r.time.UTC().Format(time.RFC3339),
			"component": component{Type: "application", Name: "supvisors", Version: r.version},
		},
		"components": components,
	}, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(name, append(data, '\n'), 0o644)
}
