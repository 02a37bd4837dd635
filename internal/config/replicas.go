package config

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	replicasKey = "replicas"
	// portVariable is the environment variable that holds the port of a replica.
	portVariable = "PORT"
	maxPort      = 65535
)

// replicaOptions returns the options that are read only if the section has replicas.
func (p *programSpec) replicaOptions() []option {
	o := &p.replicas
	return []option{
		option{
			name:     replicasKey,
			value:    "3",
			text:     "how many processes the cluster keeps running: 0 to 1000, or all for one on each node",
			kind:     exampleValue,
			fallback: "1 in an app, otherwise none",
			field:    funcField{write: p.setReplicas, read: func() any { return p.replicasText() }},
		}.open(),
		newOption("max_per_node", "1", "the maximum number of replicas on one node; "+
			"above 1, it also lets a single replica of an app with data get a spare",
			&o.MaxPerNode,
			parseMaxPerNode).defaultingTo("no limit").open(),
		newOption("max_unavailable", "2",
			"how many replicas deploys, restarts, drains and rebalances together may take out of service at once",
			&o.MaxUnavailable, parseMaxUnavailable).defaultingTo("a tenth of the replicas, at least 1").open(),
		newOption("exclusive", "false",
			"let a replica run only while its node holds a lease from the majority, so that it never runs twice",
			&o.IsExclusive, ini.Bool).open(),
		option{
			name:  "port",
			value: "8000",
			text: "the first port of the replicas: " +
				"replica k gets this port plus k as %(port)d and in the variable PORT; auto picks free ports",
			kind:  exampleValue,
			field: funcField{write: p.setPort, read: func() any { return p.portText() }},
		}.open(),
	}
}

func (p *programSpec) setReplicas(text string) error {
	if strings.EqualFold(strings.TrimSpace(text), "all") {
		p.replicas.IsOnAllNodes = true
		return nil
	}
	n, err := ini.Int(text)
	if err != nil || n < 0 || n > process.MaxReplicas {
		return fmt.Errorf("%s is not a number of replicas: use a whole number from 0 to %d, or all",
			ini.Repr(text), process.MaxReplicas)
	}
	p.replicas.Count = n
	return nil
}

func (p *programSpec) replicasText() string {
	switch {
	case p.Replica == nil:
		return ""
	case p.replicas.IsOnAllNodes:
		return "all"
	}
	return strconv.Itoa(p.replicas.Count)
}

func (p *programSpec) setPort(text string) error {
	if strings.EqualFold(strings.TrimSpace(text), "auto") {
		p.replicas.HasAutoPort = true
		return nil
	}
	n, err := ini.Int(text)
	if err != nil || n < 1 || n > maxPort {
		return fmt.Errorf("%s is not a port: use a whole number from 1 to %d, or auto", ini.Repr(text), maxPort)
	}
	p.replicas.Port = n
	return nil
}

func (p *programSpec) portText() string {
	switch {
	case p.replicas.HasAutoPort:
		return "auto"
	case p.replicas.Port == 0:
		return ""
	}
	return strconv.Itoa(p.replicas.Port)
}

func parseMaxPerNode(text string) (int, error) {
	n, err := ini.Int(text)
	if err != nil || n < 1 {
		return 0, fmt.Errorf("%s is not a limit: use a whole number of 1 or more, or remove the option for no limit",
			ini.Repr(text))
	}
	return n, nil
}

func parseMaxUnavailable(text string) (int, error) {
	n, err := ini.Int(text)
	if err != nil || n < 1 {
		return 0, fmt.Errorf("%s is not a number of replicas: use a whole number of 1 or more, "+
			"or remove the option to use the default, a tenth of the replicas", ini.Repr(text))
	}
	return n, nil
}

// replicaPort returns the port of a replica, or 0 if the program has none. With port=auto the Master chooses the
// ports, and the result is a placeholder.
func replicaPort(o process.ReplicaOptions, index int) int {
	switch {
	case o.HasAutoPort:
		return process.FirstAutoPort + index
	case o.Port == 0:
		return 0
	}
	return o.Port + index
}

// assignedPort returns the port that the port option gives a process, or 0.
func assignedPort(spec *process.Spec) int {
	if spec.Replica == nil {
		return 0
	}
	return spec.Replica.Port
}

// configuredCount returns the number of different replicas that the files ask for.
func configuredCount(o process.ReplicaOptions) int {
	if o.IsOnAllNodes {
		return 1
	}
	return o.Count
}

// HasReplicas reports whether a section defines a program with replicas. An empty value means that it does not, which
// lets a program opt out of the replicas of [program-default].
func HasReplicas(doc *ini.Document, section string) bool {
	v, _, _ := Lookup(doc, section, replicasKey)
	return v.Text != "" && (SectionKind(section) == Programs.String() || section == ProgramDefault)
}

// readReplicas reads the rest of a section with replicas. It returns the specs for the configured count, sorted by
// name, and the template. Both are nil if the section is invalid.
func (s *section) readReplicas(shared *programSpec, env []process.EnvVar) ([]*process.Spec, *ReplicaTemplate) {
	before := len(s.problems)
	s.readReplicaOptions(shared)
	count := configuredCount(shared.replicas)
	var specs []*process.Spec
	// The first replica is read even with replicas=0, so that mistakes show before the program is scaled up.
	for i := 0; i < max(count, 1) && len(s.problems) == before; i++ {
		specs = append(specs, s.readReplica(shared, i, replicaPort(shared.replicas, i), env))
	}
	if len(s.problems) > before {
		return nil, nil
	}
	t := &ReplicaTemplate{
		Program:        shared.Program,
		ReplicaOptions: shared.replicas,
		Version:        specs[0].App.Version,
		ReadAt:         s.readAt,
		Pos:            s.optionPos(replicasKey),
		First:          specs[0],
		Source:         s.saveReplicaSource(env),
	}
	t.HasFixedListener = t.HasDomain && len(t.First.Sockets)+len(t.First.Addresses) > 0
	s.templates[t] = s
	sortByName(specs)
	return specs[:count], t
}

// readReplica returns the spec of one replica. port is 0 if the program has none.
func (s section) readReplica(shared *programSpec, index, port int, env []process.EnvVar) *process.Spec {
	// There is no %(numprocs)d, because a change of the count must not change the specs of the other replicas.
	s.vars = maps.Clone(s.vars)
	s.vars["process_num"] = index
	if port != 0 {
		s.vars["port"] = port
		s.vars["ENV_"+portVariable] = strconv.Itoa(port)
	}
	r := s.programReader()
	r.programSpec = *shared
	r.Index = index
	r.Autostart = false // Only the Master starts replicas.
	r.Replica = &process.Replica{IsExclusive: shared.replicas.IsExclusive, Port: port}
	if shared.replicas.HasDomain || shared.isStatic {
		r.Ready = defaultReadyCheck(port)
	}
	spec := s.readProcess(r, env)
	spec.Name = shared.replicas.ReplicaName(shared.Program, index)
	spec.IsTask = shared.replicas.BeginsStopped && spec.IsManualTask()
	s.completeForApp(spec)
	return spec
}

// withPortVariable returns the variables of the environment option with PORT set to the port of a replica.
func (s *section) withPortVariable(own []process.EnvVar, port int) []process.EnvVar {
	variable := process.EnvVar{Name: portVariable, Value: secret.String(strconv.Itoa(port))}
	if slices.ContainsFunc(own, func(v process.EnvVar) bool { return v.Name == portVariable && v != variable }) {
		s.warnAt(s.optionPos("environment"), "environment",
			"its PORT is ignored, because the port option sets that variable: remove one of the two")
	}
	return mergeEnv(own, []process.EnvVar{variable})
}

// readReplicaOptions fills p.replicas, and reports the options that do not go with it.
func (s section) readReplicaOptions(p *programSpec) {
	s.appendsLocation = false
	if v, ok := s.lookupExpanded(replicasKey); ok && strings.TrimSpace(v.Text) == "" {
		s.failAt(v.Pos, replicasKey, "the value is empty once it is expanded: use a number, or all")
	}
	s.ignoresEmpty = true
	s.readGiven(p.replicaOptions())
	o := &p.replicas
	o.IsJob = s.isScheduled()
	o.HasAutoPort = o.HasAutoPort || (o.HasDomain || p.isStatic) && o.Port == 0
	s.checkReplicaOptions(p)
	s.warnAboutIgnoredByReplicas(p)
	o.BeginsStopped = !p.Autostart && !o.IsJob
	o.IsExclusive = o.IsExclusive || o.IsJob && !o.IsOnAllNodes
	if o.IsOnAllNodes || o.IsJob {
		o.MaxPerNode = 0
	}
	if o.IsJob {
		o.MaxUnavailable = 0
	}
}

// checkReplicaOptions rejects the options that contradict the replicas option. Each error names both places.
func (s *section) checkReplicaOptions(p *programSpec) {
	reject := func(key, reason string) {
		s.failAt(s.optionPos(key), key,
			fmt.Sprintf("%s conflicts with replicas at %s, because %s", key, s.optionPos(replicasKey), reason))
	}
	o := p.replicas
	if p.numprocs != 1 {
		reject("numprocs", "both set the number of processes: remove one of the two")
	}
	if _, given := s.lookup("process_name"); given {
		reject("process_name", "replicas have fixed names such as "+o.ReplicaName(p.Program, 0)+": remove process_name")
	}
	if o.IsExclusive && o.IsOnAllNodes {
		reject("exclusive", "replicas=all runs the same process on every node: set exclusive=false, or give a number")
	}
	if last := o.Port + o.Count - 1; last > maxPort {
		reject("port", fmt.Sprintf("the last replica would get the port %d: use a port of at most %d",
			last, maxPort-o.Count+1))
	}
	if o.IsJob && !o.IsOnAllNodes && o.Count != 1 {
		s.failAt(s.optionPos(replicasKey), replicasKey, fmt.Sprintf("a program with a schedule cannot have %d "+
			"replicas: use replicas=1 to run it once in the cluster, or replicas=all to run it on every node", o.Count))
	}
}

// warnAboutIgnoredByReplicas warns about the options that have no effect with the section's kind of replicas.
func (s *section) warnAboutIgnoredByReplicas(p *programSpec) {
	warn := func(key string, isIgnored bool, reason string) {
		if pos, isOwn := s.ownOptionPos(key); isOwn && isIgnored {
			s.warnAt(pos, key, "it has no effect, because "+reason+": remove it")
		}
	}
	o := p.replicas
	warn("numprocs_start", p.numprocsStart != 0, "replicas are numbered from 0")
	warn("max_per_node", o.IsOnAllNodes || o.IsJob, "a node never has more than one replica of this program")
	warn("max_unavailable", o.IsJob, "a job does not serve between its runs")
	warn("autostart", o.IsJob && p.Autostart, "a job with replicas runs only at its scheduled times")
	warn("exclusive", o.IsJob && o.Count == 1 && !o.IsExclusive, "a job with replicas=1 is always exclusive")
}

// checkWithoutReplicas reports the options of replicas in a section that has no replicas. It does not parse them,
// because Supervisor ignores an option such as port, whatever its value is.
func (s section) checkWithoutReplicas() {
	s.appendsLocation = false
	if pos, isOwn := s.ownOptionPos(replicasKey); isOwn {
		s.failAt(pos, replicasKey, "only a [program:x] can have replicas, and this section already runs on each "+
			"node that has it: remove replicas, and use nodes and numprocs to choose where and how often it runs")
	}
	for _, key := range []string{"max_per_node", "max_unavailable", "exclusive", "port"} {
		v, given := s.lookup(key)
		if !given || key == "exclusive" && isFalse(v.Text) {
			continue
		}
		pos, isOwn := s.ownOptionPos(key)
		isUnusedDefault := !s.doc.Mentions(replicasKey) && s.definingSection(key, pos) == ProgramDefault
		if isOwn || isUnusedDefault {
			s.warnAt(pos, key, "it has no effect without replicas: add replicas to a [program:x], or remove "+key)
		}
	}
}

func isFalse(text string) bool {
	value, err := ini.Bool(text)
	return err == nil && !value
}

// ownOptionPos returns the position of an option, and whether the section itself gives it a value. An inherited
// option may be meant for other sections.
func (s *section) ownOptionPos(key string) (pos ini.Position, isOwn bool) {
	v, in, _ := Lookup(s.doc, s.name, key)
	return v.Pos, v.Text != "" && in == s.name && !isFromDefaultSection(s.doc, key, v.Pos)
}
