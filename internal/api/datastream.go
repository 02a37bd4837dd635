package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// dataProgressInterval is the time between two lines of progress, which also keep proxies from timing out.
	dataProgressInterval = time.Second
	// archiveStallTimeout is how long the upload of an archive may stall.
	archiveStallTimeout = time.Minute
	// maxTrailerSize keeps a trailer within the limit of Go's HTTP client.
	maxTrailerSize = 3000
)

// DataHooks connects the routes for an app's data to the daemon.
type DataHooks struct {
	// RecordAction writes to the history and the audit log.
	RecordAction func(ctx context.Context, action, app, result string, wasRefused bool)
	// AwaitResult returns when a change has taken effect in all parts.
	AwaitResult func(context.Context)
}

// DataHandler serves the routes below ops.DataPath. After a failure it leaves the response incomplete, so that no
// client can take the failure for success.
func DataHandler(deps Deps, hooks DataHooks) http.Handler {
	o := newOperations(deps)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s := &dataStream{operations: o, hooks: hooks, w: w, r: r}
		s.app, s.verb, _ = strings.Cut(strings.TrimPrefix(r.URL.Path, ops.DataPath), "/")
		switch {
		case r.Method == http.MethodPost && slices.Contains([]string{"save", "move", "restore"}, s.verb),
			r.Method == http.MethodPut && s.verb == "restore":
			s.serve()
		case r.Method == http.MethodPost && s.verb == "saved":
			if err := s.confirmSave(); err != nil {
				s.fail(faults.Redacted(faults.From(err)))
			}
		default:
			w.Header().Set("Allow", "POST, PUT")
			http.Error(w, "POST to save, move or restore, or PUT an archive to restore", http.StatusMethodNotAllowed)
		}
	})
}

// A dataStream is one request to save, move or restore the data of an app.
type dataStream struct {
	operations *operations
	hooks      DataHooks
	w          http.ResponseWriter
	r          *http.Request

	app, verb, node, source string
	// state and isForced are the options from and force.
	state    string
	isForced bool
	// hasResponded is true once status 200 has been sent.
	hasResponded bool
	// isUploading holds progress back, because HTTP/1 clients stop sending when the response begins.
	isUploading atomic.Bool
}

func (s *dataStream) serve() {
	s.w.Header().Set("Cache-Control", "no-store")
	s.w.Header().Set("X-Accel-Buffering", "no")
	err := s.admit()
	var result ops.DataResult
	if err == nil {
		s.record("begun", false) // Even a request that never ends may reveal or change data.
		result, err = s.execute()
	}
	if errors.Is(err, ErrUnknownDataResult) && !s.isUploading.Load() {
		// If a response has neither a result nor a fault, clients of every release report the result as unknown.
		text := faults.Redacted(err).Text
		s.record(text, false)
		s.sendEvent(ops.DataEvent{Message: text})
		_ = http.NewResponseController(s.w).Flush() // An error means that the client has disconnected.
		AbortResponse(s.w)
	}
	if err != nil {
		s.fail(faults.Redacted(faults.From(err)))
		return
	}
	s.record("ok", false)
	if s.verb != "save" {
		s.sendEvent(ops.DataEvent{Result: &result})
		return
	}
	encoded, _ := rpc.AppendJSON(nil, result) // The type can always be encoded.
	if trailer := url.QueryEscape(string(encoded)); len(trailer) <= maxTrailerSize {
		s.w.Header().Set(ops.DataResultTrailer, trailer)
	}
}

// admit authorizes the request, and reads its options.
func (s *dataStream) admit() error {
	role, names := rpc.Admin, []string{"node"}
	if s.verb == "save" {
		role, names = rpc.Act, append(names, "from")
	}
	var query url.Values
	var err error
	switch {
	case s.r.Method == http.MethodPut:
		query, err = parseQueryOptions(s.r.URL.RawQuery, append(names, "force"), nil)
		s.source, s.isForced = ops.FromArchive, query.Get("force") == "true"
		if err == nil && query.Has("force") && !s.isForced && query.Get("force") != "false" {
			err = rpc.NewFault(rpc.IncorrectParameters, "force must be true or false")
		}
	case s.verb == "restore":
		query, err = readQueryOptions(s.w, s.r, append(names, "source", "from"), nil)
		s.source = query.Get("source")
		if s.source == "" && query.Has("from") {
			s.source = ops.FromState
		} else if err == nil && !slices.Contains([]string{ops.FromNewestCopy, ops.FromOlderCopy, ops.FromNothing}, s.source) {
			s.source = ""
			err = rpc.NewFault(rpc.IncorrectParameters, "source must be newest, older or empty; an archive needs PUT")
		}
	default:
		query, err = readQueryOptions(s.w, s.r, names, nil)
		if err == nil && s.verb == "move" && query.Get("node") == "" {
			err = rpc.NewFault(rpc.IncorrectParameters, "a move needs the name of a node")
		}
	}
	s.state = query.Get("from")
	hasOtherSource := query.Has("source") || s.verb == "save" && query.Get("node") != ""
	if err == nil && query.Has("from") && (s.state == "" || hasOtherSource) {
		err = rpc.NewFault(rpc.IncorrectParameters, "from needs a name from ops.data, and excludes source, and node in a save")
	}
	if err != nil {
		return cmp.Or(AuthorizeData(s.r.Context(), role, s.app), err)
	}
	s.node, err = s.operations.admitDataRequest(s.r.Context(), role, s.app, query.Get("node"))
	return err
}

func (s *dataStream) execute() (ops.DataResult, error) {
	ctx, data := s.r.Context(), s.operations.appData
	if s.verb == "save" {
		s.w.Header().Set("Content-Type", "application/gzip")
		s.w.Header().Set("Trailer", ops.DataResultTrailer)
		if s.state != "" {
			return data.SaveState(ctx, s.app, s.state, s)
		}
		willConfirm := s.r.Header.Get(ops.DataConfirmHeader) == "true"
		if willConfirm {
			s.w.Header().Set(ops.DataConfirmHeader, "true")
		}
		return data.SaveData(ctx, s.app, s.node, willConfirm, s)
	}
	var archive io.Reader
	if s.source == ops.FromArchive {
		archive = s
		s.isUploading.Store(true)
	}
	s.w.Header().Set("Content-Type", "application/x-ndjson")
	progress, stop := s.startProgress()
	defer stop()
	defer s.hooks.AwaitResult(ctx)
	if s.verb == "move" {
		return data.MoveData(ctx, s.app, s.node, progress)
	}
	request := ops.DataRestore{App: s.app, Source: s.source, Node: s.node, State: s.state, IsForced: s.isForced}
	return data.RestoreData(ctx, request, archive, progress)
}

// confirmSave serves the request that ops.DataConfirmHeader announces.
func (s *dataStream) confirmSave() error {
	ctx := s.r.Context()
	query, queryErr := readQueryOptions(s.w, s.r, []string{"node", "time"}, nil)
	node, err := s.operations.admitDataRequest(ctx, rpc.Act, s.app, query.Get("node"))
	if err := cmp.Or(err, queryErr); err != nil {
		return err
	}
	taken, err := time.Parse(time.RFC3339, query.Get("time"))
	if err != nil || node == "" {
		return rpc.NewFault(rpc.IncorrectParameters, "node and time must be those in the archive's header")
	}
	return s.operations.appData.ConfirmSave(ctx, s.app, node, taken)
}

// startProgress sends the latest progress at intervals. Nothing else may write the response until stop has returned.
func (s *dataStream) startProgress() (report func(ops.DataProgress), stop func()) {
	var latest atomic.Pointer[ops.DataProgress]
	latest.Store(&ops.DataProgress{Step: "preparing"})
	stopped := make(chan struct{})
	go func() {
		for {
			select {
			case <-stopped:
				return
			case <-time.After(dataProgressInterval):
				if !s.isUploading.Load() {
					s.sendEvent(ops.DataEvent{Progress: latest.Load()})
				}
			}
		}
	}()
	return func(p ops.DataProgress) { latest.Store(&p) }, func() { stopped <- struct{}{} }
}

func (s *dataStream) sendEvent(event ops.DataEvent) {
	line, _ := rpc.AppendJSON(nil, event) // The type can always be encoded.
	s.hasResponded = true
	_ = rpc.Write(s.w, append(line, '\n')) // An error means that the client has disconnected.
}

func (s *dataStream) fail(fault *rpc.Fault) {
	s.record(fault.Text, fault.Code == rpc.Forbidden)
	switch {
	case !s.hasResponded:
		writeHTTPFault(s.w, fault)
		// HTTP libraries discard an incomplete body. The response is therefore aborted only for curl, which ignores the
		// status by default, and for a client that may still be sending its archive. For an unknown name, curl needs
		// the abort only in a save, where it would store the error message as a backup.
		mayBeSending := s.r.Method == http.MethodPut && fault.Code != rpc.IncorrectParameters
		isPlain := fault.Code == rpc.BadName && s.verb != "save"
		if !mayBeSending && (isPlain || !strings.HasPrefix(s.r.UserAgent(), "curl/")) {
			return
		}
		_ = http.NewResponseController(s.w).Flush() // An error means that the client has disconnected.
	case s.verb != "save":
		s.sendEvent(ops.DataEvent{Message: fault.Text, Code: fault.Code})
	}
	AbortResponse(s.w)
}

func (s *dataStream) record(result string, wasRefused bool) {
	action := "data " + s.verb
	if details := strings.Fields(fmt.Sprintf("%.100s %s", cmp.Or(s.state, s.source), s.node)); len(details) > 0 {
		action += " (" + strings.Join(details, ", ") + ")"
	}
	s.hooks.RecordAction(s.r.Context(), action, fmt.Sprintf("%.100s", s.app), result, wasRefused)
}

// Write sends a part of the saved archive.
func (s *dataStream) Write(p []byte) (int, error) {
	if err := s.r.Context().Err(); err != nil || len(p) == 0 {
		return 0, err
	}
	s.hasResponded = true
	if err := rpc.Write(s.w, p); err != nil {
		return 0, fmt.Errorf("send the archive to the client: %w", err)
	}
	return len(p), nil
}

// Read receives a part of the archive to restore.
func (s *dataStream) Read(p []byte) (int, error) {
	if err := s.r.Context().Err(); err != nil {
		return 0, err
	}
	conn := http.NewResponseController(s.w)
	_ = conn.SetReadDeadline(time.Now().Add(archiveStallTimeout)) // Only in-memory writers lack deadlines.
	n, err := s.r.Body.Read(p)
	if err != nil && err != io.EOF {
		return n, fmt.Errorf("receive the archive from the client: %w", err)
	}
	_ = conn.SetReadDeadline(time.Time{})
	s.isUploading.Store(err == nil)
	return n, err
}
