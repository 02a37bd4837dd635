package agent

import (
	"encoding/json"
	"maps"
	"net/http"
	"runtime"
	"slices"

	"github.com/supvisors/supvisors/rpc"
)

// Policy holds the rules and properties that the cluster Master uses to place an application on this node.
type Policy struct {
	Application Application
	// Exclusive is reported as exclusiveAccess. It is true if the application's distribution is not
	// ALL_INSTANCES.
	Exclusive bool
	// Properties describes the node: its CPUs, RAM and stereotypes.
	Properties []NodeProperty
	// Rules holds the rules of the application and its processes, as a value that rpc.AppendJSON can encode.
	Rules any
}

// NodeProperty is a named property of a node. Value must be encodable as JSON.
type NodeProperty struct {
	Name  string `json:"name"`
	Value any    `json:"value"`
}

type policyBody struct {
	Header             headerBody      `json:"header"`
	APISpec            []apiSpecBody   `json:"apiSpec"`
	AgreementProtocols []protocolBody  `json:"agreementProtocols"`
	ValueExchange      struct{}        `json:"valueExchange"`
	ResourceLimits     struct{}        `json:"resourceLimits"`
	DataVerification   meteringBody    `json:"dataVerification"`
	ProposalRejection  struct{}        `json:"proposalRejection"`
	MaxAgreements      int             `json:"maxAgreements"`
	Properties         []NodeProperty  `json:"properties"`
	HAGroup            struct{}        `json:"ha_group"`
	NodeHealth         struct{}        `json:"nodeHealth"`
	Rules              json.RawMessage `json:"supvisors"`
}

type headerBody struct {
	Name    string `json:"name"`
	Version string `json:"version"`
}

type apiSpecBody struct {
	SpecRef      string `json:"specRef"`
	Organization string `json:"organization"`
	Version      string `json:"version"`
	Exclusive    bool   `json:"exclusiveAccess"`
	Arch         string `json:"arch"`
}

type protocolBody struct {
	Name string `json:"name"`
}

type meteringBody struct {
	Metering struct{} `json:"metering"`
}

func listPolicies(c *call) error {
	all, err := c.agent.Policies(c.r.Context())
	if err != nil {
		return err
	}
	advertised := c.advertisedProperties()
	body := map[string]policyBody{}
	for i := range all {
		p := &all[i]
		rules, err := rpc.AppendJSON(nil, p.Rules)
		if err != nil {
			return err
		}
		app := &p.Application
		name := "Policy for " + app.Organization + "_" + app.Name
		body[name] = policyBody{
			Header: headerBody{Name: name, Version: "2.0"},
			APISpec: []apiSpecBody{{
				SpecRef:      app.url(),
				Organization: app.Organization,
				Version:      app.Version,
				Exclusive:    p.Exclusive,
				Arch:         runtime.GOARCH,
			}},
			AgreementProtocols: []protocolBody{{Name: "Basic"}}, MaxAgreements: 1,
			Properties: slices.Concat([]NodeProperty{}, p.Properties, advertised), Rules: json.RawMessage(rules),
		}
	}
	return c.writeJSON(http.StatusOK, body)
}

// advertisedProperties returns the node properties that clients have set through the node policy or publishable
// attributes.
func (c *call) advertisedProperties() (properties []NodeProperty) {
	settings := c.agent.Settings()
	if p := settings.Policy; p != nil {
		for _, item := range slices.Concat(p.Properties, p.Deployment.Properties) {
			properties = append(properties, NodeProperty{Name: item.Name, Value: item.Value})
		}
	}
	for _, a := range settings.Attributes {
		if a.Type != Property || !a.Publishable {
			continue
		}
		view := maskMappings(a.Type, a.Mappings, c.clearance())
		for _, name := range slices.Sorted(maps.Keys(view)) {
			properties = append(properties, NodeProperty{Name: name, Value: view[name]})
		}
	}
	return properties
}
