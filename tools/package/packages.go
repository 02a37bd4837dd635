package main

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/goreleaser/nfpm/v2"
	_ "github.com/goreleaser/nfpm/v2/deb"
	_ "github.com/goreleaser/nfpm/v2/rpm"
)

// preparePackages copies the files that only the .deb and .rpm packages need into the staging directory.
func preparePackages(root, stage, tree string) error {
	if err := os.CopyFS(filepath.Join(stage, "package"), os.DirFS(sourceDir(root))); err != nil {
		return err
	}
	if err := writeRPMUnit(filepath.Join(stage, "package")); err != nil {
		return err
	}
	if err := writePreinstallScripts(root, filepath.Join(stage, "package", "scripts")); err != nil {
		return err
	}
	pages, err := filepath.Glob(filepath.Join(tree, "man", "man1", "*"))
	if err != nil {
		return err
	}
	for _, page := range pages {
		if err := gzipFile(page, filepath.Join(stage, "man", filepath.Base(page)+".gz")); err != nil {
			return err
		}
	}
	return nil
}

// writeRPMUnit derives the systemd unit of the .rpm from that of the .deb, both in dir. The path of the configuration
// differs among hosts with the .rpm, so the unit reads it from the file that scripts/rpm-post writes.
func writeRPMUnit(dir string) error {
	unit, err := os.ReadFile(filepath.Join(dir, "supervisor.service"))
	if err != nil {
		return err
	}
	replacer := strings.NewReplacer(
		"[Service]\n", "[Service]\nEnvironmentFile=/etc/sysconfig/supvisors\n",
		"/etc/supervisor/supervisord.conf", "${SUPVISORS_CONFIG}",
	)
	return writeFile(filepath.Join(dir, "rpm", "supervisor.service"), []byte(replacer.Replace(string(unit))))
}

// writePreinstallScripts writes the scripts preinst and rpm-pre to dir, each with the text of scripts/check-release in
// place of the line that reads that file.
func writePreinstallScripts(root, dir string) error {
	previous, err := readBuildConstant(root, "release.go", "Previous")
	if err != nil {
		return err
	}
	sources := filepath.Join(sourceDir(root), "scripts")
	check, err := os.ReadFile(filepath.Join(sources, "check-release"))
	if err != nil {
		return err
	}
	check = bytes.ReplaceAll(check, []byte("@PREVIOUS@"), []byte(previous))
	for _, name := range []string{"preinst", "rpm-pre"} {
		script, err := os.ReadFile(filepath.Join(sources, name))
		if err != nil {
			return err
		}
		script = bytes.Replace(script, []byte(". ./check-release\n"), check, 1)
		if err := writeFile(filepath.Join(dir, name), script); err != nil {
			return err
		}
	}
	return nil
}

// writePackages builds the .deb and the .rpm that nfpm.yaml describes from the files in tree.
func writePackages(out, stage, tree string, arch architecture, r release) error {
	values := map[string]string{"ARCH": arch.nfpm, "VERSION": r.version, "TREE": tree, "STAGE": stage}
	text, err := os.ReadFile(filepath.Join(stage, "package", "nfpm.yaml"))
	if err != nil {
		return err
	}
	expanded := os.Expand(string(text), func(name string) string { return values[name] })
	config, err := nfpm.Parse(strings.NewReader(expanded))
	if err != nil {
		return err
	}
	config.MTime = r.time
	config.Changelog = filepath.Join(stage, "changelog.yaml")
	entry := fmt.Sprintf("- {semver: %q, date: %s, packager: %q, "+
		"deb: {urgency: medium, distributions: [unstable]}, changes: [{note: New version.}]}\n",
		r.version, r.time.UTC().Format(time.RFC3339), config.Maintainer)
	if err := writeFile(config.Changelog, []byte(entry)); err != nil {
		return err
	}
	for _, format := range []string{"deb", "rpm"} {
		if err := writePackage(out, format, &config); err != nil {
			return fmt.Errorf("%s: %w", format, err)
		}
	}
	return nil
}

func writePackage(out, format string, config *nfpm.Config) error {
	info, err := config.Get(format)
	if err != nil {
		return err
	}
	info = nfpm.WithDefaults(info)
	packager, err := nfpm.Get(format)
	if err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(out, packager.ConventionalFileName(info)))
	if err != nil {
		return err
	}
	return errors.Join(packager.Package(info, file), file.Close())
}

// gzipFile writes a compressed copy of a file. Distributions require man pages to be compressed.
func gzipFile(from, to string) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	var zipped bytes.Buffer
	zip, err := gzip.NewWriterLevel(&zipped, gzip.BestCompression)
	if err != nil {
		return err
	}
	if _, err := zip.Write(data); err != nil {
		return err
	}
	if err := zip.Close(); err != nil {
		return err
	}
	return writeFile(to, zipped.Bytes())
}
