package dashboard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

const (
	maxEnded   = 200    // number of finished jobs that are kept
	maxRunning = 10_000 // high, because a multi-selection creates one job per process
)

// The states of a Job.
const (
	jobRunning = "running"
	jobDone    = "done"
	jobFailed  = "failed"
)

// jobs runs the actions that users request in the background and keeps their results.
type jobs struct {
	d       *Dashboard
	ctx     context.Context // cancels all jobs; nil before open and after wait
	working sync.WaitGroup

	mu      sync.Mutex
	last    uint64
	all     []*Job // oldest first
	running int
}

func newJobs(d *Dashboard) *jobs { return &jobs{d: d} }

func (j *jobs) open(ctx context.Context) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.ctx = ctx
}

// wait stops accepting new jobs and waits for the running jobs to finish.
func (j *jobs) wait() {
	j.mu.Lock()
	j.ctx = nil
	j.mu.Unlock()
	j.working.Wait()
}

// list returns a copy of all jobs.
func (j *jobs) list() []Job {
	j.mu.Lock()
	defer j.mu.Unlock()
	all := make([]Job, len(j.all))
	for i, job := range j.all {
		all[i] = *job
	}
	return all
}

// serveJobs responds with all jobs that the user may see.
func (d *Dashboard) serveJobs(w http.ResponseWriter, r *http.Request) {
	writeJSON(w, http.StatusOK, struct {
		Jobs []Job `json:"jobs"`
	}{Jobs: filter(accessFilterOf(r), d.jobs.list(), accessFilterOf(r).allowsJob)})
}

// serveNewJob starts a job and responds without waiting for it to finish.
func (d *Dashboard) serveNewJob(w http.ResponseWriter, r *http.Request) {
	var request JobRequest
	if !readJSON(w, r, &request) || !d.admitRequest(w, r, &request) {
		return
	}
	job, err := d.jobs.start(r.Context(), request, func(ctx context.Context) (string, error) {
		return d.runRequest(ctx, request)
	})
	if err != nil {
		writeError(w, http.StatusServiceUnavailable, err.Error())
		return
	}
	writeJSON(w, http.StatusAccepted, job)
}

// admitRequest authorizes and validates a request, and resolves its node. If it returns false, it has sent the error.
func (d *Dashboard) admitRequest(w http.ResponseWriter, r *http.Request, request *JobRequest) bool {
	if fault := rpc.Permit(r.Context(), actions[request.Action].access()); fault != nil {
		writeError(w, http.StatusForbidden, fault.Text)
		return false
	}
	if !accessFilterOf(r).allowsRequest(*request) {
		writeError(w, http.StatusForbidden, outOfScopeText)
		return false
	}
	err := d.resolveNode(request)
	if err == nil {
		err = d.validate(*request)
	}
	if err != nil {
		writeError(w, http.StatusBadRequest, err.Error())
	}
	return err == nil
}

// resolveNode replaces a node nick in r with the node's identifier.
func (d *Dashboard) resolveNode(r *JobRequest) error {
	node, ok := d.identifier(r.Node)
	if !ok {
		return fmt.Errorf("there is no node %s", r.Node)
	}
	if r.Node != "" {
		r.Node = node
	}
	return nil
}

// anonymous is the display name of a user who has not logged in.
const anonymous = "a user"

// nameOf returns the display name of a user in jobs, including the client address.
func nameOf(user caller.Caller) string {
	if user.Address == caller.Unix {
		user.Address = "this machine"
	}
	name := cmp.Or(user.User, anonymous)
	if user.Address == "" {
		return name
	}
	return name + " from " + user.Address
}

// start runs work in the background as a new job. The job inherits the caller's identity from the context by,
// but not its cancellation.
func (j *jobs) start(by context.Context, request JobRequest, work func(context.Context) (string, error)) (Job, error) {
	user := nameOf(caller.From(by))
	asked := "asked: " + j.d.describe(request)
	j.mu.Lock()
	if j.ctx == nil || j.ctx.Err() != nil || j.running >= maxRunning {
		j.mu.Unlock()
		if j.ctx == nil || j.ctx.Err() != nil {
			return Job{}, errors.New("the daemon is starting or stopping, and accepts no actions")
		}
		return Job{}, fmt.Errorf("%d jobs are running already, which is the limit for dashboard actions: "+
			"try again when one has ended", maxRunning)
	}
	j.last++
	j.running++
	job := &Job{ID: j.last, JobRequest: request, User: user, Began: now(), State: jobRunning, Text: asked}
	job.Cancel = actions[request.Action].cancel
	j.all = append(j.all, job)
	first := *job
	ctx, end := context.WithCancel(context.WithoutCancel(by))
	stop := context.AfterFunc(j.ctx, end)
	j.working.Add(1)
	j.publishJob(first)
	j.mu.Unlock()
	j.d.addEvent(Moment{
		Kind:    "job",
		Level:   "info",
		Node:    request.Node,
		App:     appOf(request),
		Process: processOf(request),
		User:    user,
		Text:    user + " " + asked,
		Asked:   request.Action,
		login:   caller.From(by).User,
	})
	// The goroutine starts last, so that the timeline shows the request before its result.
	go func() {
		defer j.working.Done()
		defer end()
		defer stop()
		j.run(ctx, job, work)
	}()
	return first, nil
}

func (j *jobs) run(ctx context.Context, job *Job, work func(context.Context) (string, error)) {
	text, err := work(ctx)
	tail := ""
	if err != nil {
		text = faultText(err)
		var reason *failure
		if errors.As(err, &reason) {
			tail = reason.tail
		}
	}
	j.mu.Lock()
	job.State, job.Text, job.Ended, job.Tail = jobDone, text, now(), tail
	if err != nil {
		job.State = jobFailed
	}
	j.running--
	if len(j.all)-j.running > maxEnded {
		oldest := slices.IndexFunc(j.all, func(old *Job) bool { return old.State != jobRunning && old != job })
		j.all = slices.Delete(j.all, oldest, oldest+1)
	}
	j.publishJob(*job)
	j.mu.Unlock()
	level := "good"
	if err != nil {
		level = "bad"
	}
	j.d.addEvent(Moment{
		Kind:    "job",
		Level:   level,
		Node:    job.Node,
		App:     appOf(job.JobRequest),
		Process: processOf(job.JobRequest),
		User:    job.User,
		Text:    j.d.describe(job.JobRequest) + ": " + text,
		login:   caller.From(ctx).User,
	})
}

// publishJob sends the state of a job to the clients. The caller holds j.mu, so that updates arrive in order.
func (j *jobs) publishJob(job Job) { j.d.stream.publish("job", job) }

// describe returns a short human-readable description of a job request.
func (d *Dashboard) describe(r JobRequest) string {
	words := strings.ReplaceAll(r.Action, "_", " ")
	if r.Strategy == d.strategyOf(appOf(r)) {
		r.Strategy = "" // The default is not worth a mention.
	}
	for _, part := range []struct{ before, value string }{
		{before: "", value: r.Signal},
		{before: "", value: r.Target},
		{before: "on ", value: d.nick(r.Node)},
		{before: "with the strategy ", value: r.Strategy},
	} {
		if part.value != "" {
			words += " " + part.before + part.value
		}
	}
	return words
}

func processOf(r JobRequest) string {
	switch r.Action {
	case "start", "stop", "restart", "run", "pause", "resume", "signal", "clear", "keep", "stop_copy":
		return r.Target
	}
	return ""
}

func appOf(r JobRequest) string {
	if name := processOf(r); name != "" {
		return process.ParseNamespec(name).Group
	}
	if strings.HasSuffix(r.Action, "_application") || strings.HasSuffix(r.Action, "_group") {
		return r.Target
	}
	return ""
}

// errRefused is returned if an RPC method responds with false. The state of the process has the actual reason.
var errRefused = errors.New("the node has refused it")

// callChecked calls an RPC method that returns true on success, and converts false to errRefused.
func (d *Dashboard) callChecked(ctx context.Context, node, method string, args ...any) error {
	value, err := d.call(ctx, node, method, args...)
	if err == nil && value == false {
		return errRefused
	}
	return err
}

// validate checks that a request has all that its action needs.
func (d *Dashboard) validate(r JobRequest) (err error) {
	switch action, known := actions[r.Action]; {
	case !known:
		err = fmt.Errorf("action %q is unknown", r.Action)
	case action.needsCluster && !d.fixed.Clustered:
		err = fmt.Errorf("%s needs a cluster", r.Action)
	case action.needsTarget && r.Target == "":
		err = fmt.Errorf("%s needs a target", r.Action)
	case action.needsNode && r.Node == "":
		err = fmt.Errorf("%s needs a node", r.Action)
	case r.Action == "conciliate":
		_, err = rules.ParseConciliationStrategy(r.Strategy)
	case r.Strategy != "":
		_, err = rules.ParseStartingStrategy(r.Strategy)
	}
	return err
}

// runRequest carries out a valid request, and returns the text of its result.
func (d *Dashboard) runRequest(ctx context.Context, request JobRequest) (string, error) {
	action := actions[request.Action]
	if err := d.awaitSilentNodes(ctx, action, request); err != nil {
		return "", err
	}
	before := d.newest()
	r := task{JobRequest: request, Forecast: d.forecast(before, request), messages: map[string]string{}}
	err := action.run(d, ctx, r)
	if err == nil && action.isAsync {
		return "it has begun", nil
	}
	return d.finish(ctx, r, before, err)
}

// finish returns the result of a task whose calls have ended with err. before is the View before those calls.
func (d *Dashboard) finish(ctx context.Context, r task, before *cluster.View, err error) (string, error) {
	text, err := d.verifyOutcome(ctx, r, before, err)
	if err != nil {
		return text, err
	}
	return text, d.checkSaved(ctx, actions[r.Action], r.JobRequest)
}

// strategy returns the starting strategy of a request, which defaults to that of its application.
func (d *Dashboard) strategy(r JobRequest) string { return cmp.Or(r.Strategy, d.strategyOf(appOf(r))) }

// strategyOf returns the starting strategy that the rules define for an application.
func (d *Dashboard) strategyOf(name string) string {
	if app := d.current().Application(name); app != nil {
		return app.Rules.StartingStrategy.String()
	}
	return d.fixed.Starting
}
