package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/build"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/state/backup"
)

// backupPath is where admins get the state of the node. It is a POST, as all may look that have a login.
const backupPath = "/ops/backup"

// backupPatience is how long a client may take for one piece of it.
const backupPatience = time.Minute

// Each missingHeader of the response names one file that the backup lacks, encoded as in a query.
const (
	missingHeader      = "Supvisors-Missing"
	maxReportedMissing = 10
)

// serveBackup sends the state as it is at this moment, while the daemon goes on.
func (m *Part) serveBackup(w http.ResponseWriter, r *http.Request) {
	b := m.base
	refuse := func(status int, text string) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(map[string]string{"message": text}) // an error means that nobody is left to be told
	}
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		refuse(http.StatusMethodNotAllowed, "the backup of a node holds its keys: admins get it by POST")
		return
	}
	var state *backup.Snapshot
	err := b.State.Snapshot(func(dir string, held map[string][]byte) (err error) {
		state, err = backup.Take(dir, held)
		if path := base.DisabilitiesFile(b.Config); err == nil && filepath.IsAbs(path) {
			err = state.AddOutside(base.OutsideFile, path, held[path])
		}
		return err
	})
	if state != nil {
		defer state.Close()
	}
	if err != nil {
		m.recordBackup(r.Context(), "failed: "+err.Error())
		refuse(http.StatusInternalServerError, "the state cannot be read: "+err.Error())
		return
	}
	files, environmentFiles := configFiles(b)
	missing := state.AddConfig(files)
	w.Header().Set("Content-Type", "application/gzip")
	w.Header().Set("Cache-Control", "no-store")
	reportMissing(w.Header(), missing)
	about := backup.Manifest{
		Version:          build.Version,
		Node:             b.NodeName(),
		Time:             time.Now().UTC(),
		StateDir:         b.State.Path(""),
		Configuration:    b.Path,
		EnvironmentFiles: environmentFiles,
	}
	// The first record precedes the first byte: a client has the keys long before the archive is complete.
	m.recordBackup(r.Context(), "begun")
	if len(missing) > 0 {
		b.Log.Warn("backup lacks files of the configuration",
			"count", len(missing), "first", missing[0].Path, "error", missing[0].Reason)
	}
	if err := state.Write(&patientWriter{w: w, r: r}, about); err != nil {
		m.recordBackup(r.Context(), "not complete: "+err.Error())
		panic(http.ErrAbortHandler) // the client sees that it is not complete
	}
	m.recordBackup(r.Context(), "ok")
}

// recordBackup names the caller of a backup in the log, the history and the audit trail.
func (m *Part) recordBackup(ctx context.Context, result string) {
	m.base.Log.Info("backup", "by", caller.From(ctx).String(), "result", result)
	m.base.Acted(ctx, "backup", result, false)
}

// reportMissing tells the client which files the backup lacks.
func reportMissing(h http.Header, missing []backup.MissingFile) {
	for _, file := range missing[:min(len(missing), maxReportedMissing)] {
		h.Add(missingHeader, url.QueryEscape(file.Path+": "+file.Reason))
	}
	if more := len(missing) - maxReportedMissing; more > 0 {
		h.Add(missingHeader, url.QueryEscape(fmt.Sprintf("%d more files, which manifest.json lists", more)))
	}
}

// configFiles returns the files of the configuration that a backup saves, and the environment files that it only names.
// The configuration that was read last counts, and so does the one that a restart would read.
func configFiles(b *base.Base) (files, environmentFiles []string) {
	configs := []*config.Config{b.Supervisor.Loaded()}
	if onDisk, err := b.RereadPartly(); err == nil {
		configs = append(configs, onDisk)
	}
	files = append(b.Config.TLSFiles(), b.Path) // The ports keep the options that they were opened with.
	for _, cfg := range configs {
		sources := cfg.SourceFiles()
		files = slices.Concat(files, sources, cfg.TLSFiles(), signaturesOf(sources))
		environmentFiles = append(environmentFiles, cfg.EnvironmentFiles()...)
	}
	sets := b.State.Path(base.SetsFolder) + "/" // The backup has these with the state.
	files = slices.DeleteFunc(files, func(path string) bool {
		return !filepath.IsAbs(path) || strings.HasPrefix(path, sets)
	})
	slices.Sort(files)
	slices.Sort(environmentFiles)
	return slices.Compact(files), slices.Compact(environmentFiles)
}

// signaturesOf returns the detached signatures that lie beside some of the files.
func signaturesOf(files []string) (signatures []string) {
	for _, path := range files {
		if _, err := os.Stat(path + ".sig"); err == nil {
			signatures = append(signatures, path+".sig")
		}
	}
	return signatures
}

// patientWriter waits for the client, but not for ever, and ends when the daemon becomes another image.
type patientWriter struct {
	w http.ResponseWriter
	r *http.Request
}

// Write implements io.Writer.
func (p *patientWriter) Write(data []byte) (int, error) {
	if err := p.r.Context().Err(); err != nil {
		return 0, err
	}
	_ = http.NewResponseController(p.w).SetWriteDeadline(time.Now().Add(backupPatience)) // an error means that there is none
	return p.w.Write(data)
}
