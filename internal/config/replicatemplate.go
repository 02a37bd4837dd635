package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

// ReplicaTemplate is the configuration of a program with replicas. It yields the spec of any replica, because the
// number of replicas can change without a change to the files. A template is read-only and safe for concurrent use.
// Its JSON contains secrets, like that of a process.Spec.
type ReplicaTemplate struct {
	Program string `json:"program"`
	process.ReplicaOptions
	// Version is the version of the app that the program belongs to. It is 0 outside an app.
	Version int `json:"version,omitempty"`
	// ReadAt is when the files were read, in microseconds since the Unix epoch.
	ReadAt int64 `json:"read_at"`
	// Pos is the position of the replicas option.
	Pos ini.Position `json:"pos"`
	// First is the spec of replica 0. It exists even with replicas=0. With port=auto, its port is a placeholder.
	First *process.Spec `json:"first"`
	// Source is the input from which Spec builds the specs.
	Source ReplicaSource `json:"source"`
}

// ReplicaSource holds everything that a program section takes from the files and from the daemon's environment.
type ReplicaSource struct {
	// Options holds the unexpanded options of the section, including inherited ones.
	Options map[string]string `json:"options"`
	// DefaultEnvironment is the unexpanded environment option of [program-default], if the section adds to it.
	DefaultEnvironment string `json:"default_environment,omitempty"`
	// Environment holds the variables from [supervisord] environment.
	Environment []process.EnvVar `json:"environment,omitempty"`
	// Placeholders holds the values of the %(ENV_X)s and %(shared)s placeholders that the options need.
	Placeholders []process.EnvVar `json:"placeholders,omitempty"`
	// Here and Host are the values of %(here)s and %(host_node_name)s.
	Here string `json:"here"`
	Host string `json:"host"`
	// Scope is nil outside an app.
	Scope *AppScope `json:"scope,omitempty"`
}

// Name returns the group and the name of the program.
func (t *ReplicaTemplate) Name() process.Namespec {
	return process.Namespec{Group: t.First.Group, Process: t.Program}
}

// Spec returns the spec of the replica with the given number. A port of 0 stands for the configured port plus index,
// or for a placeholder with port=auto. Spec reads no configuration file.
func (t *ReplicaTemplate) Spec(index, port int) (*process.Spec, error) {
	if index < 0 || index >= process.MaxReplicas || t.IsOnAllNodes && index > 0 {
		return nil, fmt.Errorf("%s cannot have a replica with the number %d", t.Name(), index)
	}
	port = cmp.Or(port, replicaPort(t.ReplicaOptions, index))
	if port > maxPort {
		return nil, fmt.Errorf("replica %d of %s would get the port %d, which is above %d: choose a lower port",
			index, t.Name(), port, maxPort)
	}
	l := t.newLoader()
	l.reader = programReaders.Get().(*programReader)
	defer l.reader.release()
	s, shared := l.readSharedOptions(t.section(), t.First.Group)
	shared.replicas = t.ReplicaOptions
	spec := s.readReplica(&shared, index, port, t.Source.Environment)
	if l.problems != nil {
		return nil, &Error{Problems: l.problems}
	}
	spec.ServerURL = t.First.ServerURL
	spec.Replica.Version = t.Version
	if t.First.PrepareOnce == "" { // dropMisplacedMigration may have cleared the option in the first replica.
		spec.PrepareOnce, spec.PrepareTimeout = "", t.First.PrepareTimeout
	}
	return spec, nil
}

// Equal reports whether two templates have the same options and yield the same specs. It ignores when and where they
// were read. Either may be nil.
func (t *ReplicaTemplate) Equal(other *ReplicaTemplate) bool {
	if t == nil || other == nil {
		return t == other
	}
	// sameSpec is called in both directions, because it lets a new AUTO log equal any earlier log.
	return t.Name() == other.Name() && t.ReplicaOptions == other.ReplicaOptions && t.Version == other.Version &&
		sameSpec(t.First, other.First) && sameSpec(other.First, t.First) &&
		maps.Equal(t.Source.varyingOptions(), other.Source.varyingOptions())
}

// HasReplica reports whether a replica of the program can have the given process name, at any count.
func (t *ReplicaTemplate) HasReplica(name string) bool {
	if t.IsOnAllNodes {
		return name == t.Program
	}
	program, index, ok := process.ParseReplicaName(name)
	return ok && program == t.Program && index < process.MaxReplicas
}

// Problem returns a problem that is located at the replicas option of the program.
func (t *ReplicaTemplate) Problem(text string) Problem {
	return Problem{Pos: t.Pos, Section: t.section(), Key: replicasKey, Text: text}
}

func (t *ReplicaTemplate) section() string { return Programs.String() + ":" + t.Program }

// newLoader returns a loader for a document that has only the program's section and its default environment.
func (t *ReplicaTemplate) newLoader() *loader {
	sections := map[string]map[string]string{t.section(): t.Source.Options}
	if t.Source.DefaultEnvironment != "" {
		sections[ProgramDefault] = map[string]string{"environment": t.Source.DefaultEnvironment}
	}
	l := &loader{
		doc:             ini.FromMap(sections, t.Pos),
		here:            t.Source.Here,
		host:            t.Source.Host,
		environ:         ini.Vars{},
		scope:           t.Source.Scope,
		skipsLogFolders: true,
	}
	for _, v := range t.Source.Placeholders {
		l.environ[v.Name] = v.Value.Reveal()
	}
	l.reset()
	return l
}

// saveReplicaSource returns the input of the section. env holds the variables from [supervisord] environment.
func (s *section) saveReplicaSource(env []process.EnvVar) ReplicaSource {
	source := ReplicaSource{Options: map[string]string{}, Environment: env, Here: s.here, Host: s.host, Scope: s.scope}
	for _, key := range slices.Concat(s.doc.Keys("DEFAULT"), s.doc.Keys(ProgramDefault), s.doc.Keys(s.name)) {
		if v, ok := s.lookup(key); ok {
			source.Options[key] = v.Text
		}
	}
	if values := Environment(s.doc, s.name); len(values) > 1 {
		source.DefaultEnvironment = values[0].Text
	}
	texts := strings.Join(slices.Collect(maps.Values(source.Options)), "\n") + source.DefaultEnvironment
	for _, name := range slices.Sorted(maps.Keys(s.env)) {
		// restart_when_binary_changed searches PATH without naming it.
		if name == "ENV_PATH" || strings.Contains(texts, "%("+name+")") {
			value := secret.String(fmt.Sprint(s.env[name]))
			source.Placeholders = append(source.Placeholders, process.EnvVar{Name: name, Value: value})
		}
	}
	return source
}

// varyingOptions returns the options whose values can differ between replicas, so that the first replica does not
// reveal every change to them. Variables count, because the environment option can derive them from the number.
func (s ReplicaSource) varyingOptions() map[string]string {
	options := map[string]string{ProgramDefault: s.DefaultEnvironment}
	maps.Copy(options, s.Options)
	maps.DeleteFunc(options, func(_, text string) bool {
		return !strings.Contains(text, "%(process_num)") && !strings.Contains(text, "%(port)") &&
			!strings.Contains(text, "%(ENV_")
	})
	return options
}
