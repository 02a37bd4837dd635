package methodtable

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

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/state/backup"
)

// backupPath is the URL path from which admins download a backup of the node. It requires POST, because every
// authenticated user may send GET requests.
const backupPath = "/ops/backup"

// backupWriteTimeout is how long a client may take to accept one chunk of a backup.
const backupWriteTimeout = time.Minute

// Each missingHeader of the response names one file that the backup lacks, encoded as in a query.
const (
	missingHeader      = "Supvisors-Missing"
	maxReportedMissing = 10
)

// serveBackup streams a snapshot of the node's state and configuration, while the daemon keeps running.
func (m *Part) serveBackup(w http.ResponseWriter, r *http.Request) {
	deps := m.deps
	refuse := func(status int, text string) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		// A write error means that the client has disconnected.
		_ = json.NewEncoder(w).Encode(map[string]string{"message": text})
	}
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		refuse(http.StatusMethodNotAllowed, "the backup of a node contains its keys: request it with POST, as an admin")
		return
	}
	var state *backup.Snapshot
	err := deps.State.Snapshot(func(dir string, held map[string][]byte) (err error) {
		state, err = backup.Take(dir, held)
		if path := statedir.DisabilitiesFile(deps.Config); err == nil && filepath.IsAbs(path) {
			err = state.AddOutside(statedir.DisabilitiesBackupName, path, held[path])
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
	files, environmentFiles := configFiles(deps)
	missing := state.AddConfig(files)
	w.Header().Set("Content-Type", "application/gzip")
	w.Header().Set("Cache-Control", "no-store")
	reportMissing(w.Header(), missing)
	about := backup.Manifest{
		Version:          build.Version,
		Node:             deps.NodeName,
		Time:             time.Now().UTC(),
		StateDir:         deps.State.Path(""),
		Configuration:    deps.Path,
		EnvironmentFiles: environmentFiles,
	}
	// The backup is recorded before the first byte is sent, because even an aborted download may reveal the
	// keys.
	m.recordBackup(r.Context(), "begun")
	if len(missing) > 0 {
		deps.Log.Warn("backup lacks files of the configuration",
			"count", len(missing), "first", missing[0].Path, "error", missing[0].Reason)
	}
	if err := state.Write(&deadlineWriter{w: w, r: r}, about); err != nil {
		m.recordBackup(r.Context(), "not complete: "+err.Error())
		// Aborting the connection shows the client that the archive is incomplete.
		panic(http.ErrAbortHandler)
	}
	m.recordBackup(r.Context(), "ok")
}

// recordBackup writes the caller and the result of a backup to the log, the history and the audit log.
func (m *Part) recordBackup(ctx context.Context, result string) {
	m.deps.Log.Info("backup", "by", caller.From(ctx).String(), "result", result)
	m.deps.Actions.RecordAction(ctx, "backup", result, false)
}

// reportMissing adds response headers that list the files missing from the backup.
func reportMissing(h http.Header, missing []backup.MissingFile) {
	for _, file := range missing[:min(len(missing), maxReportedMissing)] {
		h.Add(missingHeader, url.QueryEscape(file.Path+": "+file.Reason))
	}
	if more := len(missing) - maxReportedMissing; more > 0 {
		h.Add(missingHeader, url.QueryEscape(fmt.Sprintf("%d more files, which manifest.json lists", more)))
	}
}

// configFiles returns the configuration files that a backup saves, and the environment files that it only
// lists. It covers both the loaded configuration and the one on disk, which a restart would read.
func configFiles(deps *Deps) (files, environmentFiles []string) {
	configs := []*config.Config{deps.Supervisor.Loaded()}
	if onDisk, err := deps.Loader.RereadPartly(); err == nil {
		configs = append(configs, onDisk)
	}
	// The open ports still use the TLS files of the configuration that the session started with.
	files = append(deps.Config.TLSFiles(), deps.Path)
	for _, cfg := range configs {
		sources := cfg.SourceFiles()
		files = slices.Concat(files, sources, cfg.TLSFiles(), signaturesOf(sources))
		environmentFiles = append(environmentFiles, cfg.EnvironmentFiles()...)
	}
	// The files of deployed sets and apps are skipped, because the backup contains them as part of the state folder.
	sets := deps.State.Path(configfiles.SetsFolder) + "/"
	apps := deps.State.Path(configfiles.AppsFolder) + "/"
	files = slices.DeleteFunc(files, func(path string) bool {
		return !filepath.IsAbs(path) || strings.HasPrefix(path, sets) || strings.HasPrefix(path, apps)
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

// deadlineWriter writes a response with a timeout for each write. It fails once the request is canceled, for
// example by an upgrade of the daemon.
type deadlineWriter struct {
	w http.ResponseWriter
	r *http.Request
}

// Write implements io.Writer.
func (p *deadlineWriter) Write(data []byte) (int, error) {
	if err := p.r.Context().Err(); err != nil {
		return 0, err
	}
	// An error means that the connection does not support deadlines.
	_ = http.NewResponseController(p.w).SetWriteDeadline(time.Now().Add(backupWriteTimeout))
	return p.w.Write(data)
}
