package agent

import (
	"encoding/json"
	"net/http"
	"slices"
)

// NodePolicy is what a user says about the node by /node/policy. Its properties are shown with those of the node. Where applications run is up to
// the rules.
type NodePolicy struct {
	Label       string `json:"label,omitempty"`
	Description string `json:"description,omitempty"`
	PolicyTerms
	Deployment PolicyTerms `json:"deployment"`
	Management PolicyTerms `json:"management"`
}

// PolicyTerms are properties of the node, and what it demands of others.
type PolicyTerms struct {
	Properties  []PolicyProperty `json:"properties"`
	Constraints []string         `json:"constraints"`
}

// PolicyProperty is a named value.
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
		t.Properties, t.Constraints = listed(t.Properties), listed(t.Constraints)
	}
	return c.json(status, p)
}

func putPolicy(c *call) error {
	var given NodePolicy
	if err := c.decode("policy", &given); err != nil {
		return err
	}
	return c.editPolicy(func(p *NodePolicy) { *p = given })
}

// patchPolicy replaces what is given, and of the properties those of the same name.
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
		p.Properties = replaced(p.Properties, given.Properties, func(p PolicyProperty) string { return p.Name })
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

// editPolicy has change work on a copy of the policy, and answers with the result.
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
	for _, one := range slices.Concat(p.Properties, p.Deployment.Properties, p.Management.Properties) {
		if one.Name == "" {
			return &BadInput{Input: "policy.properties", Text: "a property needs a name"}
		}
		if err := checkName("policy.properties", one.Name); err != nil {
			return err
		}
	}
	if data, err := json.Marshal(p); err != nil || len(data) > maxAttribute {
		return &BadInput{Input: "policy", Text: "the policy is too large"}
	}
	return nil
}

func deletePolicy(c *call) error {
	if err := c.agent.Edit(c.r.Context(), func(s *Settings) error { s.Policy = nil; return nil }); err != nil {
		return err
	}
	return c.nothing()
}
