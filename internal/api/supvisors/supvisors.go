package supvisors

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// apiVersion is the version of the Supvisors API that the supvisors.* methods implement.
const apiVersion = "0.19"

// Cluster is the interface through which the methods read the cluster state and send requests to the cluster.
type Cluster interface {
	View() *cluster.View
	Ask(ctx context.Context, r cluster.Request) (any, error)
	ReadRules(ctx context.Context) error
	Clock() node.Clock
	Call(ctx context.Context, identifier, method string, args ...any) (any, error)
}

// Owners gives access to the leases of processes with the partition policy QUORUM.
type Owners interface {
	Ownership(process.Namespec) process.Ownership
	// NoMajority returns a message if this node cannot reach a majority of the voting nodes, and "" otherwise.
	NoMajority() string
	// StopJobs stops the schedules of jobs with the policy QUORUM on all nodes. ResumeJobs resumes them.
	StopJobs(context.Context, intent.Command, []process.Namespec) error
	ResumeJobs([]process.Namespec)
}

// Deps holds the dependencies of the supvisors.* methods.
type Deps struct {
	Cluster Cluster
	// Options is the configuration of the cluster.
	Options    *cluster.Config
	Owners     Owners
	Supervisor *supervisor.Supervisor
	Log        *activitylog.Log
	// Level is the log level that supvisors.change_log_level changes.
	Level *slog.LevelVar
	// Statistics collects the resource usage of this node.
	Statistics *stats.Collector
	// Disabilities persists which programs are disabled. It may be nil.
	Disabilities *Disabilities
	// CheckRestarts returns an error if any node could not restart with its current files.
	CheckRestarts func(context.Context) error
	// RulesProblems returns the problems that were found when the rules files were last read.
	RulesProblems func() *[]rules.Problem
}

// service implements the RPC methods of the supvisors.* namespace.
type service struct {
	node Cluster
	deps Deps
}

// Methods returns the RPC methods of the supvisors.* namespace.
func Methods(deps Deps) []rpc.Method {
	s := &service{node: deps.Cluster, deps: deps}
	return slices.Concat(s.statusMethods(), s.actionMethods(), s.programMethods(), s.optionMethods())
}

// resolve returns the nodes that match an identifier, a nickname or a stereotype (a label shared by several
// nodes). It returns a BAD_NAME fault if no node matches.
func (s *service) resolve(identifier string) ([]*cluster.InstanceView, error) {
	list := s.node.View().Resolve(identifier)
	if len(list) == 0 {
		return nil, rpc.NewFault(rpc.BadName, fmt.Sprintf("identifier=%s is unknown to Supvisors", identifier))
	}
	return list, nil
}

// localIdentifier is the default of an optional identifier. An empty identifier is an unknown name, as in Supvisors.
const localIdentifier = "."

// resolveOrLocal is like resolve, but localIdentifier stands for the local node.
func (s *service) resolveOrLocal(identifier string) ([]*cluster.InstanceView, error) {
	if identifier == localIdentifier {
		return []*cluster.InstanceView{s.node.View().Self}, nil
	}
	return s.resolve(identifier)
}

// ParseStartingStrategy parses a starting strategy that is given by name or by number.
func ParseStartingStrategy(v any) (rules.StartingStrategy, error) {
	return parseStrategy[rules.StartingStrategy]("StartingStrategies", v, int(rules.MostLoadedNode))
}

func parseConciliationStrategy(v any) (rules.ConciliationStrategy, error) {
	return parseStrategy[rules.ConciliationStrategy]("ConciliationStrategies", v, int(rules.ConciliationRunningFailure))
}

// parseStrategy parses an enumeration value between 0 and last, given by name or by number. Its faults have the
// same texts as those of Supvisors.
func parseStrategy[E interface {
	~int
	String() string
}](enum string, v any, last int) (E, error) {
	var names, numbers []string
	for i := range last + 1 {
		names = append(names, "'"+E(i).String()+"'")
		numbers = append(numbers, strconv.Itoa(i))
	}
	text, class := formatAsPython(v)
	invalid := fmt.Sprintf("invalid <enum '%s'> value=%s", enum, text)
	switch v := v.(type) {
	case string:
		for i := range last + 1 {
			if E(i).String() == v {
				return E(i), nil
			}
		}
		return 0, rpc.NewFault(rpc.IncorrectParameters, invalid+" - string expected in ["+strings.Join(names, ", ")+"]")
	case int:
		if v >= 0 && v <= last {
			return E(v), nil
		}
		return 0, rpc.NewFault(rpc.IncorrectParameters,
			invalid+" - integer expected in ["+strings.Join(numbers, ", ")+"]")
	}
	return 0, rpc.NewFault(rpc.IncorrectParameters, invalid+" type="+class+" - type string or integer expected")
}

// formatAsPython formats a value and its class as Python prints them, which is how the faults of Supvisors show
// an argument of the wrong type. The elements of lists and dictionaries are omitted.
func formatAsPython(v any) (text, class string) {
	switch v := v.(type) {
	case nil:
		return "None", "<class 'NoneType'>"
	case bool:
		return map[bool]string{true: "True", false: "False"}[v], "<class 'bool'>"
	case float64:
		text = strconv.FormatFloat(v, 'g', -1, 64)
		if v == math.Trunc(v) && !strings.ContainsAny(text, "eI") {
			text += ".0"
		}
		return text, "<class 'float'>"
	case []any:
		return "[...]", "<class 'list'>"
	case rpc.Map:
		return "{...}", "<class 'dict'>"
	}
	return fmt.Sprint(v), fmt.Sprintf("<class '%T'>", v)
}

// enumNames returns the names of the enumeration values from 0 to last.
func enumNames[E interface {
	~int
	String() string
}](last E) (names []string) {
	for e := E(0); e <= last; e++ {
		names = append(names, e.String())
	}
	return names
}

// These parameters are shared by several RPC methods.
var (
	strategyParam = rpc.Param{
		Name:   "strategy",
		Kind:   rpc.Any,
		Word:   "string",
		Values: enumNames(rules.MostLoadedNode),
		Doc:    "how an instance is chosen, by name or number",
	}
	identifierParam = rpc.Param{
		Name: "identifier",
		Kind: rpc.String,
		Doc:  "identifier, nick or stereotype of an instance",
	}
	localIdentifierParam = rpc.Param{
		Name:     identifierParam.Name,
		Kind:     rpc.String,
		Optional: true,
		Default:  localIdentifier,
		Doc:      identifierParam.Doc + ", or a dot for this instance",
	}
)
