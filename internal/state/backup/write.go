package backup

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/state/backupfile"
)

// format is the version of the archive format. It only increases for changes that earlier releases cannot read.
const format = 1

// Manifest describes the origin and the contents of a backup.
type Manifest struct {
	Format int `json:"format"`
	// Version is the version of the daemon that made the backup.
	Version  string    `json:"version"`
	Node     string    `json:"node"`
	Time     time.Time `json:"time"`
	StateDir string    `json:"state_dir"`
	// Configuration is the path of the configuration file, both on the host and below config/ in the archive.
	Configuration string `json:"configuration"`

	// Missing lists the files that belong below config/ and could not be read.
	Missing []MissingFile `json:"missing,omitempty"`
	// EnvironmentFiles lists the files of env_files and secret_env. They belong to the programs, and are never saved.
	EnvironmentFiles []string `json:"environment_files,omitempty"`
}

// Write writes the snapshot as an archive. It streams the files, so their size does not affect memory use.
func (s *Snapshot) Write(to io.Writer, m Manifest) error {
	m.Format = format
	m.Missing = s.missing
	about, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return err
	}
	packed := gzip.NewWriter(to)
	archive := tar.NewWriter(packed)
	var sums strings.Builder
	add := func(f file) error {
		header := &tar.Header{Name: f.name, Mode: 0o600, Size: f.size, ModTime: m.Time, Format: tar.FormatPAX}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		sum := sha256.New()
		if _, err := io.Copy(io.MultiWriter(archive, sum), io.NewSectionReader(f.content, 0, f.size)); err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
		fmt.Fprintf(&sums, "%x  %s\n", sum.Sum(nil), f.name)
		return nil
	}
	for _, f := range append([]file{inMemory(backupfile.ManifestName, append(about, '\n'))}, s.files...) {
		if f.deferredPath != "" {
			opened, err := open(f.name, f.deferredPath)
			if f.optional && errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if err != nil {
				return err
			}
			f = opened
		}
		err := add(f)
		f.close()
		if err != nil {
			return err
		}
	}
	if err := add(inMemory(backupfile.SumsName, []byte(sums.String()))); err != nil {
		return err
	}
	if err := archive.Close(); err != nil {
		return err
	}
	return packed.Close()
}
