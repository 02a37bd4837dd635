package launch

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/control"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

const (
	// The access log rotates like a program's log with the default options.
	accessLogMaxBytes = 50 << 20
	accessLogBackups  = 10
	// accessLogMode closes a new log to apps, because it has the paths and the visitors of all of them.
	accessLogMode = 0o640
	// accessLogPause lets lines collect between two writes.
	accessLogPause = 50 * time.Millisecond
)

// copyAccessLog writes the access log of an ingress to path, or discards it if path is empty. The daemon writes the
// file, so the ingress needs no right to any folder, and a disk that hangs delays no request.
func (in *instance) copyAccessLog(path string) {
	m := in.m
	var warnedAt time.Time
	_ = in.writeAccessLog(path, nil) // Status then reports a wrong path before the first request.
	for {
		batch, err := in.client.Call(context.Background(), control.Request{Op: control.ReadLog})
		if err != nil || len(batch.Log) == 0 {
			return
		}
		err = in.writeAccessLog(path, keepJSONLines(batch.Log))
		if err == nil && batch.DroppedLines > 0 {
			err = fmt.Errorf("%d lines arrived faster than the daemon could write them", batch.DroppedLines)
		}
		if err != nil && time.Since(warnedAt) >= errorPeriod {
			warnedAt = time.Now()
			m.cfg.Log.Warn("the access log is incomplete", "file", path, "error", err)
		}
		<-time.After(accessLogPause)
	}
}

// writeAccessLog appends lines unless path is empty, and records the result for Status.
func (in *instance) writeAccessLog(path string, lines []byte) error {
	if path == "" {
		return nil
	}
	err := in.m.appendAccessLog(path, lines)
	in.m.mu.Lock()
	defer in.m.mu.Unlock()
	in.logProblem = ""
	if err != nil {
		in.logProblem = "cannot write the access log: " + err.Error()
	}
	return err
}

// appendAccessLog opens the file for each batch, so a tool such as logrotate may move it at any time.
func (m *Manager) appendAccessLog(path string, lines []byte) error {
	m.accessLogMu.Lock()
	defer m.accessLogMu.Unlock()
	access := logfile.Access{UID: -1, GID: -1, Complete: completeLogAccess}
	w, err := (*logfile.Disks)(nil).Open(access, path, accessLogMaxBytes, accessLogBackups)
	if err != nil {
		return err
	}
	_, err = w.Write(lines)
	return errors.Join(err, w.Close())
}

// completeLogAccess runs before a file is created. In a rotation, access has the mode and owner of the previous file.
func completeLogAccess(access *logfile.Access) {
	access.Mode = cmp.Or(access.Mode, accessLogMode)
	if os.Geteuid() != 0 {
		access.UID = -1 // Only root can give a file away, and the attempt would also lose the group.
	}
}

// keepJSONLines returns the complete lines that are JSON objects.
func keepJSONLines(text []byte) []byte {
	kept := make([]byte, 0, len(text))
	for line := range bytes.Lines(text) {
		if bytes.HasSuffix(line, []byte("}\n")) && json.Valid(line) {
			kept = append(kept, line...)
		}
	}
	return kept
}
