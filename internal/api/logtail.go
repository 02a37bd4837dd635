package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/rpc"
)

// defaultTailBytes is the number of existing bytes that a followed log starts with if tailf_limit is not set.
const defaultTailBytes = 1024

// tailBytes returns the value of the option tailf_limit, or the default if the option is not set.
func (d Deps) tailBytes() int64 {
	if d.TailfLimit > 0 {
		return d.TailfLimit
	}
	return defaultTailBytes
}

// channels maps the last element of a /logtail URL to an output stream of the process. The default is stdout.
var channels = map[string]event.Channel{"stdout": event.Stdout, "stderr": event.Stderr}

// LogTail serves /logtail/NAME, /logtail/NAME/stdout and /logtail/NAME/stderr. It sends the end of a process
// log and then follows the log, like tail -f.
func LogTail(deps Deps) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name, channel, given := strings.Cut(strings.TrimPrefix(r.URL.Path, "/logtail/"), "/")
		c, known := channels[channel]
		if !known && given {
			http.NotFound(w, r)
			return
		}
		switch members := memberNames(deps.Scheduler.View(), caller.From(r.Context()), name); {
		case len(members) > 1:
			w.Header().Set(rpc.ReasonHeader, ambiguousNameFault(name, members).Text)
			http.NotFound(w, r)
			return
		case len(members) == 1:
			name = members[0]
		}
		ns := process.ParseNamespec(name)
		if !caller.From(r.Context()).MayAccess(ns.String()) {
			http.Error(w, rpc.AsFault(faults.OutOfScope(name)).Text, http.StatusForbidden)
			return
		}
		if err := deps.logAccess().AuthorizeRawRead(r.Context(), ns, c); err != nil {
			w.Header().Set(rpc.ReasonHeader, rpc.AsFault(err).Text)
			http.Error(w, rpc.AsFault(err).Text, http.StatusForbidden)
			return
		}
		path, err := deps.Supervisor.LogPath(ns, c)
		serveTail(w, r, path, deps.tailBytes(), err)
	})
}

// MainLogTail serves /mainlogtail. It sends the end of the daemon's own log and then follows the log, like tail
// -f.
func MainLogTail(deps Deps) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if caller.From(r.Context()).Programs != "" {
			http.Error(w, rpc.NewFault(rpc.Forbidden,
				"this user has access to only some programs").Text, http.StatusForbidden)
			return
		}
		path, err := deps.Log.Path()
		serveTail(w, r, path, deps.tailBytes(), err)
	})
}

// serveTail streams the last start bytes of a log file and all new output, until the client disconnects. err is
// the error from looking up path; if it is not nil, the response has status 404.
func serveTail(w http.ResponseWriter, r *http.Request, path string, start int64, err error) {
	if r.Method != http.MethodGet {
		http.Error(w, "Bad Request", http.StatusBadRequest)
		return
	}
	if err != nil {
		http.NotFound(w, r)
		return
	}
	log, err := openTail(r, path, start)
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENOSPC) {
		w.Header().Set("Retry-After", "5")
		http.Error(w,
			"Service Unavailable: no more logs can be followed; "+
				"raise fs.inotify.max_user_instances or the limit on open files",
			http.StatusServiceUnavailable)
		return
	}
	if err != nil {
		if refused := safepath.AsRefused(err); refused != nil {
			w.Header().Set(rpc.ReasonHeader, refused.Error())
		} else if !logfile.IsPersistent(path) {
			w.Header().Set(rpc.ReasonHeader, describeUnreadableLog(path))
		}
		http.NotFound(w, r)
		return
	}
	h := w.Header()
	if info, err := os.Stat(path); err == nil {
		h.Set("Last-Modified", info.ModTime().UTC().Format(http.TimeFormat))
	}
	h.Set("Content-Type", "text/plain;charset=utf-8")
	// This header stops a reverse proxy from buffering the stream.
	h.Set("X-Accel-Buffering", "no")
	emit := func(data []byte) error { return rpc.Write(w, data) }
	// Send the response headers now, even if the log is empty.
	_ = emit(nil)
	// An error means that the client or the log is gone. Ending the response is the only way to report it.
	_ = log.Follow(r.Context(), emit)
	if context.Cause(r.Context()) == rpc.ErrTryAgain {
		h.Set(http.TrailerPrefix+rpc.ResumeTrailer, resumeQuery(log.Position(), time.Now()))
	}
}

// resumeQuery returns the text that a client appends to "?from=" to continue reading a log at the given
// position.
func resumeQuery(at logfile.Position, now time.Time) string {
	return fmt.Sprintf("%d&file=%d&since=%d", at.Offset, at.File, now.UnixMicro())
}

// openTail opens a log at the position where the client's previous stream ended. If the request has no
// position, it opens the log start bytes before the end.
func openTail(r *http.Request, path string, start int64) (*logfile.Follower, error) {
	q := r.URL.Query()
	from, err := strconv.ParseInt(q.Get("from"), 10, 64)
	if err != nil {
		return logfile.Open(path, start)
	}
	// A resume position from version 0.1.0 has only the offset, so file and since may be missing.
	file, _ := strconv.ParseUint(q.Get("file"), 10, 64)
	since, _ := strconv.ParseInt(q.Get("since"), 10, 64)
	return logfile.OpenAt(path, logfile.Position{File: file, Offset: from}, time.UnixMicro(since))
}
