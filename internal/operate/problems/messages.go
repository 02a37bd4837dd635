package problems

import (
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

// A topic says what a request is about.
type topic string

const (
	// topicReport is the merger's request for the problems of one node.
	topicReport topic = "report"
	// topicSummary is a request to the merger for the problems of all nodes.
	topicSummary topic = "summary"
	// topicChanged says that the sender's last response is outdated.
	topicChanged topic = "changed"
)

// A request is the body of a request to a peer.
type request struct {
	Topic topic `json:"topic"`
	Depth depth `json:"depth,omitempty"`
	// Watch asks for one request with topicChanged if the response changes within watchLifetime.
	Watch bool `json:"watch,omitempty"`
	// Since has the merger's first sightings, by the keys of the problems.
	Since map[string]time.Time `json:"since,omitempty"`
}

// A response has the member that the topic of the request names.
type response struct {
	Report  report  `json:"report,omitzero"`
	Summary summary `json:"summary,omitzero"`
	// Rules accompanies a report. It is the checksum of the node's rules, or nil if that is unknown.
	Rules *string `json:"rules,omitempty"`
	// Losses accompanies a report too.
	Losses doctor.Losses `json:"losses,omitzero"`
}

// A report has the problems that one node has found by its own checks.
type report struct {
	Problems []doctor.Problem `json:"problems,omitempty"`
	Symptoms []doctor.Symptom `json:"symptoms,omitempty"`
	// IsComplete is false if a check has not finished in time.
	IsComplete bool `json:"complete,omitempty"`
	// RequiresLogin is true if the node refuses anonymous callers.
	RequiresLogin bool `json:"requires_login,omitempty"`
}

// A summary has everything that the merger knows beyond the view of the cluster.
type summary struct {
	// Merger is the nick of the merger.
	Merger string `json:"merger"`
	// Reported has the problems from the reports of all nodes.
	Reported []doctor.Problem `json:"reported,omitempty"`
	// Symptoms has the symptoms from those reports, by nick.
	Symptoms map[string][]doctor.Symptom `json:"symptoms,omitempty"`
	// Nodes has the problems that the merger has found by probing and comparing the nodes.
	Nodes []doctor.Problem `json:"nodes,omitempty"`
	// Unknown has the nicks of the nodes without a complete report.
	Unknown []string `json:"unknown,omitempty"`
	// RequireLogin has the nicks of the nodes that refuse anonymous callers.
	RequireLogin []string `json:"require_login,omitempty"`
	// Since has the merger's first sightings, by the keys of the problems.
	Since map[string]time.Time `json:"since,omitempty"`
}

func (s *summary) setSymptoms(nick string, symptoms []doctor.Symptom) {
	switch {
	case len(symptoms) == 0:
		delete(s.Symptoms, nick)
	case s.Symptoms == nil:
		s.Symptoms = map[string][]doctor.Symptom{nick: symptoms}
	default:
		s.Symptoms[nick] = symptoms
	}
}

func (s summary) allSymptoms() (all []doctor.Symptom) {
	for _, nick := range slices.Sorted(maps.Keys(s.Symptoms)) {
		all = append(all, s.Symptoms[nick]...)
	}
	return all
}

// withReport returns a copy of s in which r replaces the report of a node.
func (s summary) withReport(nick string, r report) summary {
	s.Reported = slices.DeleteFunc(slices.Clone(s.Reported), func(p doctor.Problem) bool { return p.Node == nick })
	s.Reported = append(s.Reported, r.Problems...)
	s.Symptoms = maps.Clone(s.Symptoms)
	s.setSymptoms(nick, r.Symptoms)
	s.Unknown = slices.DeleteFunc(slices.Clone(s.Unknown), func(other string) bool { return other == nick })
	if !r.IsComplete {
		s.Unknown = append(s.Unknown, nick)
	}
	s.Unknown = slices.Sorted(slices.Values(s.Unknown)) // An empty list becomes nil, which the API omits.
	if r.RequiresLogin {
		s.RequireLogin = append(slices.Clip(s.RequireLogin), nick)
	}
	return s
}

// setOrigins completes the origins of the problems in the list of the node self, which admits its callers itself.
func (s summary) setOrigins(self string, problems []doctor.Problem) {
	for i, p := range problems {
		node := p.Origin.Node
		if !p.ConcernsCluster() {
			node = p.Node
		}
		if node == self {
			node = ""
		}
		problems[i].Origin = doctor.Origin{Node: node, RequiresLogin: slices.Contains(s.RequireLogin, node)}
	}
}
