package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

func main() {
	out := flag.String("o", "../bin/dist", "the folder for what is made; it is replaced")
	packages := flag.Bool("packages", false, "make a .deb and an .rpm too")
	only := flag.String("arch", "", "make it for Linux on one architecture alone: amd64, arm64 or armv7")
	flag.Parse()
	archs := slices.DeleteFunc(slices.Clone(architectures),
		func(a architecture) bool { return *only != "" && a.name != *only })
	if len(archs) == 0 {
		fmt.Fprintf(os.Stderr, "package: there is no architecture %s\n", *only)
		os.Exit(2)
	}
	clients := clientPlatforms
	if *only != "" {
		clients = nil
	}
	if err := run("..", *out, archs, clients, *packages); err != nil {
		fmt.Fprintln(os.Stderr, "package:", err)
		os.Exit(1)
	}
}

// architecture is a build target. The field name appears in the names of release files, goarch and goarm are
// the values of GOARCH and GOARM, and nfpm is the target's name in the packaging tool nfpm.
type architecture struct{ name, goarch, goarm, nfpm string }

// goEnv returns the variables that make the go command work for this target, on any system.
func (a architecture) goEnv() []string {
	return []string{"GOOS=linux", "GOARCH=" + a.goarch, "GOARM=" + a.goarm}
}

var architectures = []architecture{
	{name: "amd64", goarch: "amd64", goarm: "", nfpm: "amd64"},
	{name: "arm64", goarch: "arm64", goarm: "", nfpm: "arm64"},
	// The armv7 package is compiled for ARMv6, because Raspberry Pi OS also installs armhf packages on ARMv6
	// boards such as the Pi Zero.
	{name: "armv7", goarch: "arm", goarm: "6", nfpm: "arm7"},
}

// run builds all release files from the checkout at root.
func run(root, out string, archs []architecture, clients []clientPlatform, packages bool) error {
	stage, err := os.MkdirTemp("", "supvisors-dist-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(stage)
	if err := os.RemoveAll(out); err != nil {
		return err
	}
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	tree := filepath.Join(stage, "tree")
	if err := writeCommonFiles(root, tree); err != nil {
		return err
	}
	if err := preparePackages(root, stage, tree); err != nil {
		return err
	}
	materials := sbom{}
	materials.addLibrary("npm", "htm", "3.1.1") // The dashboard bundles htm, which includes Preact.
	var r release
	for _, arch := range archs {
		if err := compile(root, tree, arch.goEnv(), programs); err != nil {
			return fmt.Errorf("build for %s: %w", arch.name, err)
		}
		if r.version == "" {
			r, err = identifyRelease(root, tree)
			if err != nil {
				return err
			}
		}
		if err := materials.addBinaries(tree); err != nil {
			return err
		}
		if err := normalizeMetadata(stage, r.time); err != nil {
			return err
		}
		name := fmt.Sprintf("supvisors-%s-linux-%s", r.version, arch.name)
		if err := writeArchive(filepath.Join(out, name+".tar.gz"), name, tree); err != nil {
			return err
		}
		if packages {
			if err := writePackages(out, stage, tree, arch, r); err != nil {
				return fmt.Errorf("package for %s: %w", arch.name, err)
			}
		}
	}
	for _, client := range clients {
		folder := filepath.Join(stage, client.String())
		if err := client.compile(root, folder); err != nil {
			return fmt.Errorf("build the client for %s: %w", client, err)
		}
		if err := materials.addBinaries(folder); err != nil {
			return err
		}
		if err := client.pack(out, folder, tree, r); err != nil {
			return fmt.Errorf("pack the client for %s: %w", client, err)
		}
	}
	if err := materials.write(filepath.Join(out, "supvisors-"+r.version+".cdx.json"), r); err != nil {
		return err
	}
	return writeSums(out)
}
