package api

import (
	"cmp"
	"context"
	"slices"
	"sort"
	"time"
	"weak"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

func newProcessInfo(i *process.Info, now time.Time) ops.ProcessInfo {
	stdout := secret.RedactIndented(i.StdoutLog)
	stderr := secret.RedactIndented(i.StderrLog)
	return ops.ProcessInfo{
		Name: i.Name, Group: i.Group, Start: epoch(i.Start), Stop: epoch(i.Stop), Now: epoch(now),
		State: int(i.State), StateName: i.State.String(), SpawnErr: i.SpawnErr, ExitStatus: i.ExitStatus,
		LogFile: stdout, StdoutLogFile: stdout, StderrLogFile: stderr, PID: i.PID,
		Description: i.Description(now, time.Local),
	}
}

// withCatchUp appends to the description of a never-started process that the node is still catching up with a
// missed roll-out, if that is the case.
func withCatchUp(i ops.ProcessInfo, catchUp func() string) ops.ProcessInfo {
	if i.Start != 0 || i.State != int(process.Stopped) {
		return i
	}
	if reason := catchUp(); reason != "" {
		i.Description += ": " + reason
	}
	return i
}

func epoch(t time.Time) int { return listing.ClampSeconds(node.Wall(t)) }

// ConfigInfo is the configuration of one process in the result of supervisor.getAllConfigInfo. As in
// Supervisor, the strings "none" and "auto" replace Python values that XML-RPC cannot represent.
type ConfigInfo struct {
	Autostart bool `xmlrpc:"autostart"`
	// Autorestart is true, false or "unexpected".
	Autorestart any    `xmlrpc:"autorestart"`
	Directory   string `xmlrpc:"directory"`
	// UID is a number, or "none" if no user is configured.
	UID                  any    `xmlrpc:"uid"`
	Command              string `xmlrpc:"command"`
	ExitCodes            []int  `xmlrpc:"exitcodes"`
	Group                string `xmlrpc:"group"`
	GroupPriority        int    `xmlrpc:"group_prio"`
	InUse                bool   `xmlrpc:"inuse"`
	KillAsGroup          bool   `xmlrpc:"killasgroup"`
	Name                 string `xmlrpc:"name"`
	Priority             int    `xmlrpc:"process_prio"`
	RedirectStderr       bool   `xmlrpc:"redirect_stderr"`
	StartRetries         int    `xmlrpc:"startretries"`
	StartSecs            int    `xmlrpc:"startsecs"`
	StdoutCaptureBytes   int64  `xmlrpc:"stdout_capture_maxbytes"`
	StdoutEventsEnabled  bool   `xmlrpc:"stdout_events_enabled"`
	StdoutLogFile        string `xmlrpc:"stdout_logfile"`
	StdoutLogFileBackups int    `xmlrpc:"stdout_logfile_backups"`
	StdoutLogFileBytes   int64  `xmlrpc:"stdout_logfile_maxbytes"`
	StdoutSyslog         bool   `xmlrpc:"stdout_syslog"`
	StopSignal           int    `xmlrpc:"stopsignal"`
	StopWaitSecs         int    `xmlrpc:"stopwaitsecs"`
	StderrCaptureBytes   int64  `xmlrpc:"stderr_capture_maxbytes"`
	StderrEventsEnabled  bool   `xmlrpc:"stderr_events_enabled"`
	StderrLogFile        string `xmlrpc:"stderr_logfile"`
	StderrLogFileBackups int    `xmlrpc:"stderr_logfile_backups"`
	StderrLogFileBytes   int64  `xmlrpc:"stderr_logfile_maxbytes"`
	StderrSyslog         bool   `xmlrpc:"stderr_syslog"`
	ServerURL            string `xmlrpc:"serverurl"`
}

// newConfigInfo converts the configuration of a process to its RPC form. active is the state of the process, or
// the zero value if the process has not been added yet. autostarts is the effective value of autostart.
func newConfigInfo(g supervisor.Configured, s *process.Spec, active process.Info, autostarts bool) ConfigInfo {
	c := ConfigInfo{
		Autostart:            autostarts,
		Autorestart:          autorestart(s.Autorestart),
		Directory:            cmp.Or(s.Directory, "none"),
		UID:                  "none",
		Command:              s.Command,
		ExitCodes:            s.ExitCodes,
		Group:                g.Name,
		GroupPriority:        g.Priority,
		InUse:                g.InUse,
		KillAsGroup:          s.KillAsGroup,
		Name:                 s.Name,
		Priority:             s.Priority,
		RedirectStderr:       s.RedirectStderr,
		StartRetries:         s.StartRetries,
		StartSecs:            s.StartSecs,
		StopSignal:           int(s.StopSignal),
		StopWaitSecs:         s.StopWaitSecs,
		StdoutCaptureBytes:   s.Stdout.CaptureBytes,
		StdoutEventsEnabled:  s.Stdout.EventsEnabled,
		StdoutLogFile:        logName(s.Stdout.File, active.StdoutLog),
		StdoutLogFileBackups: s.Stdout.Backups,
		StdoutLogFileBytes:   s.Stdout.MaxBytes,
		StdoutSyslog:         s.Stdout.Syslog,
		StderrCaptureBytes:   s.Stderr.CaptureBytes,
		StderrEventsEnabled:  s.Stderr.EventsEnabled,
		StderrLogFile:        logName(s.Stderr.File, active.StderrLog),
		StderrLogFileBackups: s.Stderr.Backups,
		StderrLogFileBytes:   s.Stderr.MaxBytes,
		StderrSyslog:         s.Stderr.Syslog,
		ServerURL:            "none",
	}
	if t := g.Template(s.Name); t != nil && s.Replica != nil {
		c.Autostart = !t.BeginsStopped && !t.IsJob
	}
	if s.UID >= 0 {
		c.UID = s.UID
	}
	if s.ServerURL != "" && !s.AutoServerURL {
		c.ServerURL = s.ServerURL
	}
	return c
}

// redact masks the secrets that the values may hold.
func (c *ConfigInfo) redact() {
	c.Command, c.ServerURL = secret.RedactCommand(c.Command), secret.RedactURLs(secret.RedactIndented(c.ServerURL))
	for _, path := range []*string{&c.Directory, &c.StdoutLogFile, &c.StderrLogFile} {
		*path = secret.RedactIndented(*path)
	}
}

func autorestart(a process.Autorestart) any {
	if a == process.RestartUnexpected {
		return "unexpected"
	}
	return a == process.RestartAlways
}

// logName returns the configured log file name. For AUTO it returns the generated file name, or "auto" if there
// is none yet.
func logName(file, used string) string {
	switch file {
	case "":
		return "none"
	case "AUTO":
		return cmp.Or(used, "auto")
	}
	return file
}

// infoMethods returns the read-only RPC methods that report the state and configuration of local processes.
func (p *programs) infoMethods() []rpc.Method {
	return []rpc.Method{
		{
			Name:   "supervisor.getProcessInfo",
			Doc:    "Get information about a process.",
			Access: rpc.Read,
			Params: []rpc.Param{nameParam},
			Result: rpc.Result{Kind: rpc.Struct, Doc: "information about it", Type: ops.ProcessInfo{}},
			Fn:     p.getProcessInfo,
		},
		{
			Name:   "supervisor.getAllProcessInfo",
			Doc:    "Get information about all processes, sorted by group and name.",
			Access: rpc.Read,
			Bulk:   true,
			Result: rpc.Result{Kind: rpc.Array, Doc: "information about each", Type: []ops.ProcessInfo(nil)},
			Fn:     p.getAllProcessInfo,
		},
		{
			Name:   "supervisor.getAllConfigInfo",
			Doc:    "Get the configuration of all processes as it was read last, sorted by name.",
			Access: rpc.Read,
			Bulk:   true,
			Result: rpc.Result{Kind: rpc.Array, Doc: "the configuration of each", Type: []ConfigInfo(nil)},
			Fn:     p.getAllConfigInfo,
		},
	}
}

func (p *programs) getProcessInfo(_ context.Context, a rpc.Args) (any, error) {
	proc, err := p.sup.Process(process.ParseNamespec(a.String(0)))
	if err != nil {
		return nil, faults.WithSubject(a.String(0), err)
	}
	return withCatchUp(newProcessInfo(&proc.Info, time.Now()), p.deps.CatchUp), nil
}

// cachedInfos is a cached result of getAllProcessInfo. The result's times are whole seconds, so it stays valid
// until the second ends, a process changes, or a job is listed on another node.
type cachedInfos struct {
	second   int
	revision supervisor.Revision
	standby  listing.StandbyJobs
	list     []ops.ProcessInfo
}

func (p *programs) getAllProcessInfo(context.Context, rpc.Args) (any, error) {
	now := time.Now()
	all := &cachedInfos{second: epoch(now), revision: p.sup.Revision(), standby: listing.LocalStandbyJobs(p.topology.View())}
	p.mu.Lock()
	last := p.lastInfos.Value()
	p.mu.Unlock()
	if last != nil && last.second == all.second && last.revision == all.revision &&
		slices.Equal(last.standby, all.standby) {
		return last.list, nil
	}
	all.list = supervisor.Infos(p.sup, func(i *process.Info) ops.ProcessInfo {
		return withCatchUp(newProcessInfo(i, now), p.deps.CatchUp)
	})
	all.list = slices.DeleteFunc(all.list, func(i ops.ProcessInfo) bool {
		return all.standby.Hides(i.Namespec(), process.State(i.State))
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastInfos = weak.Make(all)
	return all.list, nil
}

func (p *programs) getAllConfigInfo(ctx context.Context, _ rpc.Args) (any, error) {
	infos := []ConfigInfo{}
	seesSecrets := faults.MaySeeSecrets(ctx)
	for _, g := range p.sup.Configured() {
		for _, spec := range p.withScaledReplicas(g) {
			// active is the zero value if the process is configured but has not been added yet.
			active, _ := p.sup.Process(process.Namespec{Group: g.Name, Process: spec.Name})
			info := newConfigInfo(g, spec, active.Info, p.sup.Autostarts(spec))
			if !seesSecrets {
				info.redact()
			}
			infos = append(infos, info)
		}
	}
	sort.SliceStable(infos, func(i, j int) bool { return infos[i].Name < infos[j].Name })
	return infos, nil
}

// withScaledReplicas returns the configured processes of a group, and the further replicas that a scale has put on
// this node.
func (p *programs) withScaledReplicas(g supervisor.Configured) []*process.Spec {
	if len(g.Replicated) == 0 {
		return g.Specs
	}
	specs := slices.Clone(g.Specs)
	active, _ := p.sup.Group(g.Name) // A group that is not active has no processes.
	for _, held := range active.Processes {
		t := g.Template(held.Spec.Name)
		if t != nil && held.Spec.Replica != nil && !t.IsOnAllNodes && held.Spec.Index >= t.Count {
			specs = append(specs, held.Spec)
		}
	}
	return specs
}
