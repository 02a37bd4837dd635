package dashboard

import (
	"context"
	"net/http"
	"sync"

	"github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// A batch is the list of requests that one button sends for several processes. Each request gets its own job. Requests
// whose order matters share one command of package control, as if the user had typed all their names in the shell.

// commandKey identifies the requests of a batch that share a command.
type commandKey struct {
	verb        ops.Verb
	application string
	isInTurn    bool
}

// commandKey returns the zero value unless the request starts or restarts a process of a start sequence, or restarts a
// replica.
func (s scenario) commandKey() commandKey {
	verb := map[string]ops.Verb{"start": ops.Start, "restart": ops.Restart}[s.Action]
	isPlain := verb != "" && len(s.one) > 0 && (s.Node == "" || s.isStandalone) && s.Args == "" && s.Strategy == ""
	switch {
	case !isPlain:
	case verb == ops.Restart && s.isServiceReplica():
		return commandKey{verb: verb, application: s.app.Name, isInTurn: true}
	case s.one[0].FollowsSequence() && s.one[0].Rules.StartSequence > 0 && s.app.Rules.Managed:
		return commandKey{verb: verb, application: s.app.Name}
	}
	return commandKey{}
}

func (s scenario) isServiceReplica() bool {
	program, _ := s.replicas.FindReplicas(process.ParseNamespec(s.Target))
	return program != nil && program.IsService()
}

// sharedCommand is a command that serves several jobs. The first job runs it, and the others wait.
type sharedCommand struct {
	commandKey
	names []string

	once     sync.Once
	before   *cluster.View
	messages map[string]string
	err      error
}

// runShared returns the result of a shared command for one of its requests.
func (d *Dashboard) runShared(ctx context.Context, c *sharedCommand, request JobRequest) (string, error) {
	c.once.Do(func() {
		c.before, c.messages = d.newest(), map[string]string{}
		o := d.newOperation("")
		o.request.Names, o.request.UsesMaster, o.messages = c.names, true, c.messages
		c.err = o.run(ctx, c.verb)
	})
	r := task{JobRequest: request, Forecast: d.forecast(c.before, request), messages: c.messages}
	r.isByRules, r.restartsSequence = true, true
	err := c.err
	switch message, hasFailed := c.messages[process.ParseNamespec(request.Target).String()]; {
	case c.isInTurn:
		r.Forecast = Forecast{turns: d.newScenario(c.before, request).turnsOfTarget()}
	case hasFailed:
		err = rpc.NewFault(rpc.AbnormalTermination, message)
	case len(c.messages) > 0: // The failure is that of another process.
		err = nil
	}
	return d.finish(ctx, r, c.before, err)
}

// serveBatch starts a job for each request, or none if a request is invalid. It does not wait for the jobs.
func (d *Dashboard) serveBatch(w http.ResponseWriter, r *http.Request) {
	var requests []JobRequest
	if !readJSON(w, r, &requests) {
		return
	}
	v := d.newest()
	commands := map[commandKey]*sharedCommand{}
	keys := make([]commandKey, len(requests))
	for i := range requests {
		if !d.admitRequest(w, r, &requests[i]) {
			return
		}
		keys[i] = d.newScenario(v, requests[i]).commandKey()
		if commands[keys[i]] == nil {
			commands[keys[i]] = &sharedCommand{commandKey: keys[i]}
		}
		commands[keys[i]].names = append(commands[keys[i]].names, control.Literal(requests[i].Target))
	}
	started := []Job{}
	for i, request := range requests {
		job, err := d.jobs.start(r.Context(), request, func(ctx context.Context) (string, error) {
			if c := commands[keys[i]]; c.commandKey != (commandKey{}) && len(c.names) > 1 {
				return d.runShared(ctx, c, request)
			}
			return d.runRequest(ctx, request)
		})
		if err != nil {
			writeError(w, http.StatusServiceUnavailable, err.Error())
			return
		}
		started = append(started, job)
	}
	writeJSON(w, http.StatusAccepted, started)
}
