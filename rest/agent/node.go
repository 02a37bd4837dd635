package agent

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"
)

// State is the stage of a node's registration in its cluster.
type State int

// A node passes through these states in order.
const (
	Unconfigured  State = iota // The node is standalone: it has no peers and gets no placements.
	Configuring                // The node has joined the gossip but gets no placements yet.
	Configured                 // The node is a full cluster member.
	Unconfiguring              // The node gets no new placements and is stopping managed processes.
)

var stateNames = [...]string{"unconfigured", "configuring", "configured", "unconfiguring"}

// String returns the state's name in the API, such as "configured".
func (s State) String() string {
	if s < 0 || int(s) >= len(stateNames) {
		return "State(" + strconv.Itoa(int(s)) + ")"
	}
	return stateNames[s]
}

// ParseState returns the state with the given API name. It is the inverse of [State.String].
func ParseState(name string) (State, error) {
	for s, n := range stateNames {
		if n == name {
			return State(s), nil
		}
	}
	return Unconfigured, fmt.Errorf("unknown state %.40q", name)
}

// Node describes this node and its registration.
type Node struct {
	ID string // ID is the node's nickname.
	// Registered is false in state Unconfigured, and in state Unconfiguring once only cleanup remains.
	Registered bool
	State      State
	Updated    Seconds // Updated is when State last changed.
	Open       bool    // Open is true if the cluster has no secret, so that no token is needed.

	// The remaining fields are set only for a registered node.
	Name           string
	Pattern        string // Pattern is empty if the node was registered without a pattern.
	TokenValid     bool
	TokenValidated Seconds // TokenValidated is when the token was last known to be valid.
	HA             bool
}

// Registration holds the parameters of POST /node.
type Registration struct {
	ID      string
	Name    string
	Pattern string
	Token   string // Token may be empty only if Node.Open is true.
	HA      bool
	Join    []string // Join lists peers, as host:port, in addition to the configured peers.
}

// Unregistration holds the options of DELETE /node.
type Unregistration struct {
	Block      bool // Block waits until the node is Unconfigured, up to the node's time limit.
	RemoveNode bool // RemoveNode makes the peers forget this node.
	DeepClean  bool // DeepClean removes the agent's stored files.
	StopAll    bool // StopAll also stops the programs that the cluster does not manage.
}

// nodeBody is the JSON form of a Node. Its pointer fields are nil if the node is not registered.
type nodeBody struct {
	ID             string    `json:"id"`
	Organization   *string   `json:"organization"`
	Pattern        *string   `json:"pattern"`
	Name           *string   `json:"name,omitempty"`
	Type           string    `json:"nodeType,omitempty"`
	TokenValid     *bool     `json:"token_valid,omitempty"`
	TokenValidated *Seconds  `json:"token_last_valid_time,omitempty"`
	HA             *bool     `json:"ha,omitempty"`
	HAGroup        *string   `json:"ha_group,omitempty"`
	State          stateBody `json:"configstate"`
}

type stateBody struct {
	State   string   `json:"state"`
	Updated *Seconds `json:"last_update_time,omitempty"`
}

func (c *call) nodeBody(n Node) nodeBody {
	if !n.Registered {
		return nodeBody{ID: n.ID, State: stateBody{State: n.State.String(), Updated: new(Seconds(0))}}
	}
	return nodeBody{
		ID:             n.ID,
		Organization:   &c.cfg.Organization,
		Pattern:        &n.Pattern,
		Name:           &n.Name,
		Type:           "device",
		TokenValid:     &n.TokenValid,
		TokenValidated: &n.TokenValidated,
		HA:             &n.HA,
		HAGroup:        new(string),
		State:          stateBody{State: n.State.String(), Updated: &n.Updated},
	}
}

func getNode(c *call) error {
	n := c.agent.Node()
	if !n.Registered && c.cfg.NodeGone404 {
		return &NotRegistered{}
	}
	return c.writeJSON(http.StatusOK, c.nodeBody(n))
}

type registrationInput struct {
	ID           *string  `json:"id"`
	Organization string   `json:"organization"`
	Token        string   `json:"token"`
	Pattern      string   `json:"pattern"`
	Name         *string  `json:"name"`
	HA           bool     `json:"ha"`
	Join         []string `json:"join"`
}

func register(c *call) error {
	var in registrationInput
	if err := c.decode("device", &in); err != nil {
		return err
	}
	n := c.agent.Node()
	switch {
	case n.State == Unconfiguring:
		return &BadInput{Input: "node", Text: "the node is being unregistered"}
	case n.Registered:
		return &Conflict{Text: "the node is already registered"}
	}
	// Clients may prefix the pattern with the organization.
	pattern := strings.TrimPrefix(in.Pattern, c.cfg.Organization+"/")
	r := Registration{ID: n.ID, Pattern: pattern, Token: in.Token, HA: in.HA, Join: in.Join}
	if in.ID != nil && *in.ID != "" {
		r.ID, r.Token = rejoinID(n.ID, *in.ID, in.Token)
	}
	r.Name = r.ID
	if in.Name != nil && *in.Name != "" {
		r.Name = *in.Name
	}
	if err := c.checkRegistration(in.Organization, r); err != nil {
		return err
	}
	if err := c.agent.Register(c.r.Context(), r); err != nil {
		return err
	}
	return c.writeJSON(http.StatusCreated, c.nodeBody(c.agent.Node()))
}

// rejoinID returns the correct node ID and token for a request from "hzn register -n ID:TOKEN". hzn splits that
// argument at the first colon, which is wrong if the ID itself contains a colon. For example,
// "host:9001:secret" arrives as the ID "host" and the token "9001:secret".
func rejoinID(nodeID, id, token string) (string, string) {
	first, rest, hasColon := strings.Cut(nodeID, ":")
	if own, found := strings.CutPrefix(token, rest+":"); hasColon && id == first && found {
		return nodeID, own
	}
	return id, token
}

func (c *call) checkRegistration(organization string, r Registration) error {
	if err := errors.Join(checkName("device.id", r.ID), checkName("device.organization", organization),
		checkName("device.pattern", r.Pattern), checkName("device.name", r.Name)); err != nil {
		return err
	}
	switch {
	case r.Token == "" && !c.agent.Node().Open:
		return &BadInput{Input: "device.token", Text: "a token is needed"}
	case organization != c.cfg.Organization:
		return &BadInput{
			Input: "device.organization",
			Text:  "this is not the organization of the node" + c.organizationHint(organization),
		}
	case r.Pattern != "" && !c.agent.HasPattern(r.Pattern):
		return &BadInput{Input: "device.pattern", Text: "no rule mentions this pattern"}
	}
	for _, peer := range r.Join {
		host, port, err := net.SplitHostPort(peer)
		if n, bad := strconv.ParseUint(port, 10, 16); err != nil || bad != nil || n == 0 ||
			checkName("", host) != nil || host == "" {
			return &BadInput{Input: "device.join", Text: "join takes a list of host:port"}
		}
	}
	return nil
}

// organizationHint returns the end of a refusal that names the node's organization and its option. It returns "" if the
// request has that organization.
func (c *call) organizationHint(organization string) string {
	if organization == c.cfg.Organization {
		return ""
	}
	return "; the node's organization is " + c.cfg.Organization + ", which [agent] organization sets"
}

type tokenInput struct {
	ID    string `json:"id"`
	Token string `json:"token"`
}

func setToken(c *call) error {
	var in tokenInput
	if err := c.decode("device", &in); err != nil {
		return err
	}
	n := c.agent.Node()
	in.ID, in.Token = rejoinID(n.ID, in.ID, in.Token)
	switch {
	case !n.Registered:
		return &NotRegistered{}
	case n.State != Configuring:
		return &WrongState{
			Text: "the token can only be changed while the node is configuring; it is " + n.State.String(),
		}
	case in.ID != "" && in.ID != n.ID:
		return &BadInput{Input: "device.id", Text: "this is not the id of the node"}
	case in.Token == "" && !n.Open:
		return &BadInput{Input: "device.token", Text: "a token is needed"}
	}
	if err := c.agent.SetToken(c.r.Context(), in.Token); err != nil {
		return err
	}
	return c.writeJSON(http.StatusOK, c.nodeBody(c.agent.Node()))
}

func unregister(c *call) error {
	u := Unregistration{Block: true}
	for _, flag := range []struct {
		name  string
		value *bool
	}{
		{name: "block", value: &u.Block},
		{name: "removeNode", value: &u.RemoveNode},
		{name: "deepClean", value: &u.DeepClean},
		{name: "stopAll", value: &u.StopAll},
	} {
		var err error
		*flag.value, err = c.queryFlag(flag.name, *flag.value)
		if err != nil {
			return err
		}
	}
	n := c.agent.Node()
	switch {
	case !n.Registered:
		return &NotRegistered{}
	case n.State != Configuring && n.State != Configured:
		return &WrongState{Text: "the node cannot be unregistered while it is " + n.State.String()}
	}
	if err := c.agent.Unregister(c.r.Context(), u); err != nil {
		return err
	}
	return c.writeNoContent()
}

func (n Node) stateBody() stateBody {
	if !n.Registered {
		return stateBody{State: n.State.String()}
	}
	return stateBody{State: n.State.String(), Updated: &n.Updated}
}

func getState(c *call) error { return c.writeJSON(http.StatusOK, c.agent.Node().stateBody()) }

func setState(c *call) error {
	var in struct {
		State string `json:"state"`
	}
	if err := c.decode("configstate", &in); err != nil {
		return err
	}
	n := c.agent.Node()
	if !n.Registered {
		return &NotRegistered{}
	}
	wanted, err := ParseState(in.State)
	switch {
	case err != nil || wanted != Configuring && wanted != Configured:
		return &BadInput{Input: "configstate.state", Text: "Supported state values are configuring and configured"}
	case n.State == Unconfiguring:
		return &WrongState{Text: "the node is being unregistered"}
	case wanted == n.State:
		return c.writeJSON(http.StatusCreated, n.stateBody())
	case wanted == Configuring:
		return &BadInput{Input: "configstate.state", Text: "a configured node cannot return to the state configuring"}
	}
	if err := c.agent.SetState(c.r.Context(), wanted); err != nil {
		return err
	}
	return c.writeJSON(http.StatusCreated, c.agent.Node().stateBody())
}
