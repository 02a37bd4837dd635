package methods

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/build"
	"github.com/supvisors/supvisors/internal/history/backup"
)

// backupPath is where admins get the state of the node. It is a POST, as all may look that have a login.
const backupPath = "/ops/backup"

// backupPatience is how long a client may take for one piece of it.
const backupPatience = time.Minute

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
	if err != nil {
		refuse(http.StatusInternalServerError, "the state cannot be read: "+err.Error())
		return
	}
	defer state.Close()
	state.AddConfig(configFiles(b))
	w.Header().Set("Content-Type", "application/gzip")
	w.Header().Set("Cache-Control", "no-store")
	about := backup.Manifest{Version: build.Version, Node: b.NodeName(), Time: time.Now().UTC(), StateDir: b.State.Path(""), Configuration: b.Path}
	if err := state.Write(&patientWriter{w, r}, about); err != nil {
		panic(http.ErrAbortHandler) // the client sees that it is not complete
	}
}

// configFiles returns the files that the node was configured with, its rules too.
func configFiles(b *base.Base) []string {
	files := append([]string{b.Path}, b.Config.Included...)
	if b.Config.Supvisors != nil {
		files = append(files, b.Config.FindRulesFiles()...)
	}
	files = slices.DeleteFunc(files, func(path string) bool { return !filepath.IsAbs(path) })
	slices.Sort(files)
	return slices.Compact(files)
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
