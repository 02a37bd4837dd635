package agent

import (
	"encoding/json"
	"net/http"
	"slices"
)

// NodePolicy is the policy that a user sets through /node/policy. Its properties are reported together with the
// node's own properties. It does not affect placement, which only the rules files control.
type NodePolicy struct {
	Label       string `json:"label,omitempty"`
	Description string `json:"description,omitempty"`
	PolicyTerms
	Deployment PolicyTerms `json:"deployment"`
	Management PolicyTerms `json:"management"`
}

// PolicyTerms holds the properties that a node advertises and the constraints that it declares.
type PolicyTerms struct {
	Properties  []PolicyProperty `json:"properties"`
	Constraints []string         `json:"constraints"`
}

// PolicyProperty is a named JSON value in a [NodePolicy].
type PolicyProperty struct {
	Name  string          `json:"name"`
	Value json.RawMessage `json:"value"`
	Type  string          `json:"type,omitempty"`
}

func getPolicy(c *call) error {
	if p := c.agent.Settings().Policy; p != nil {
		return c.sendPolicy(http.StatusOK, *p)
	}
	return c.sendPolicy(http.StatusOK, NodePolicy{})
}

func (c *call) sendPolicy(status int, p NodePolicy) error {
	for _, t := range []*PolicyTerms{&p.PolicyTerms, &p.Deployment, &p.Management} {
		t.Properties = nonNil(t.Properties)
		t.Constraints = nonNil(t.Constraints)
	}
	return c.writeJSON(status, p)
}

func putPolicy(c *call) error {
	var given NodePolicy
	if err := c.decode("policy", &given); err != nil {
		return err
	}
	return c.editPolicy(func(p *NodePolicy) { *p = given })
}

// patchPolicy replaces the parts of the node policy that the request contains. Top-level properties are merged
// by name.
func patchPolicy(c *call) error {
	var given struct {
		Properties  []PolicyProperty `json:"Properties"`
		Constraints []string         `json:"Constraints"`
		Deployment  *PolicyTerms     `json:"Deployment"`
		Management  *PolicyTerms     `json:"Management"`
	}
	if err := c.decode("policy", &given); err != nil {
		return err
	}
	return c.editPolicy(func(p *NodePolicy) {
		p.Properties = replaceByName(p.Properties, given.Properties, func(p PolicyProperty) string { return p.Name })
		if given.Constraints != nil {
			p.Constraints = given.Constraints
		}
		if given.Deployment != nil {
			p.Deployment = *given.Deployment
		}
		if given.Management != nil {
			p.Management = *given.Management
		}
	})
}

// editPolicy applies change to a copy of the node policy, stores the result and sends it as the response.
func (c *call) editPolicy(change func(*NodePolicy)) error {
	var p NodePolicy
	if err := c.agent.Edit(c.r.Context(), func(s *Settings) error {
		if s.Policy != nil {
			p = *s.Policy
		}
		change(&p)
		s.Policy = &p
		return p.check()
	}); err != nil {
		return err
	}
	return c.sendPolicy(http.StatusCreated, p)
}

func (p *NodePolicy) check() error {
	for _, item := range slices.Concat(p.Properties, p.Deployment.Properties, p.Management.Properties) {
		if item.Name == "" {
			return &BadInput{Input: "policy.properties", Text: "a property needs a name"}
		}
		if err := checkName("policy.properties", item.Name); err != nil {
			return err
		}
	}
	if data, err := json.Marshal(p); err != nil || len(data) > maxAttributeSize {
		return &BadInput{Input: "policy", Text: "the policy is too large"}
	}
	return nil
}

func deletePolicy(c *call) error {
	if err := c.agent.Edit(c.r.Context(), func(s *Settings) error { s.Policy = nil; return nil }); err != nil {
		return err
	}
	return c.writeNoContent()
}
