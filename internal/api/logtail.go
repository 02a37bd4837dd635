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

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/safepath"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/rpc"
)

// tailStart is how much of a log is sent before what is added to it, in bytes, when tailf_limit does not say.
const tailStart = 1024

// tailStart is what tailf_limit says, if it does.
func (d Deps) tailStart() int64 {
	if d.TailfLimit > 0 {
		return d.TailfLimit
	}
	return tailStart
}

// channels are the words for the outputs of a process; stdout is the default.
var channels = map[string]event.Channel{"stdout": event.Stdout, "stderr": event.Stderr}

// LogTail serves /logtail/NAME and /logtail/NAME/stdout or stderr: the end of a log of a process, and then all that is added to it.
func LogTail(deps Deps) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name, channel, given := strings.Cut(strings.TrimPrefix(r.URL.Path, "/logtail/"), "/")
		c, known := channels[channel]
		if !known && given {
			http.NotFound(w, r)
			return
		}
		ns := process.ParseNamespec(name)
		if !caller.From(r.Context()).May(ns.String()) {
			http.Error(w, rpc.AsFault(notHis(name)).Text, http.StatusForbidden)
			return
		}
		path, err := deps.Supervisor.LogPath(ns, c)
		serveTail(w, r, path, deps.tailStart(), err)
	})
}

// MainLogTail serves /mainlogtail: the activity log in the same way.
func MainLogTail(deps Deps) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if caller.From(r.Context()).Programs != "" {
			http.Error(w, rpc.NewFault(rpc.Forbidden, "this user has only some programs").Text, http.StatusForbidden)
			return
		}
		path, err := deps.Log.Path()
		serveTail(w, r, path, deps.tailStart(), err)
	})
}

// serveTail streams the end of a log, and what is added to it, until the client goes away. err says why there is no path.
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
			"Service Unavailable: no more logs can be followed, fs.inotify.max_user_instances or the number of open files is the limit",
			http.StatusServiceUnavailable)
		return
	}
	if err != nil {
		if refused := safepath.Refusal(err); refused != nil {
			w.Header().Set(rpc.ReasonHeader, refused.Error())
		} else if !logfile.Kept(path) {
			w.Header().Set(rpc.ReasonHeader, notKept(path))
		}
		http.NotFound(w, r)
		return
	}
	h := w.Header()
	if info, err := os.Stat(path); err == nil {
		h.Set("Last-Modified", info.ModTime().UTC().Format(http.TimeFormat))
	}
	h.Set("Content-Type", "text/plain;charset=utf-8")
	h.Set("X-Accel-Buffering", "no") // a proxy in front must not hold lines back
	emit := func(data []byte) error { return rpc.Write(w, data) }
	_ = emit(nil)                     // the client is answered before there is any output
	_ = log.Follow(r.Context(), emit) // the end of the stream tells that the client has gone, or the log
	if context.Cause(r.Context()) == rpc.ErrTryAgain {
		h.Set(http.TrailerPrefix+rpc.ResumeTrailer, resumeQuery(log.Place(), time.Now()))
	}
}

// resumeQuery is what a client puts behind "?from=" to go on with a log that it has read up to a place.
func resumeQuery(at logfile.Place, now time.Time) string {
	return fmt.Sprintf("%d&file=%d&since=%d", at.Offset, at.File, now.UnixMicro())
}

// openTail opens a log from where a stream of the server before has ended, else from its last bytes on.
func openTail(r *http.Request, path string, start int64) (*logfile.Follower, error) {
	q := r.URL.Query()
	from, err := strconv.ParseInt(q.Get("from"), 10, 64)
	if err != nil {
		return logfile.Open(path, start)
	}
	file, _ := strconv.ParseUint(q.Get("file"), 10, 64) // a server of version 0.1.0 names only the byte
	since, _ := strconv.ParseInt(q.Get("since"), 10, 64)
	return logfile.OpenAt(path, logfile.Place{File: file, Offset: from}, time.UnixMicro(since))
}
