package agent

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
)

// ServiceInput is what a user has set for one application by /node/userinput.
type ServiceInput struct {
	Organization string  `json:"serviceOrgid"`
	URL          string  `json:"serviceUrl"`
	Arch         string  `json:"serviceArch,omitempty"`
	VersionRange string  `json:"serviceVersionRange,omitempty"` // is kept and has no effect
	Inputs       []Input `json:"inputs"`
}

// Input is one variable. Its value is one of JSON, with numbers as they were written.
type Input struct {
	Name  string `json:"name"`
	Value any    `json:"value"`
}

// UnmarshalJSON reads an object; numbers are json.Number.
func (i *Input) UnmarshalJSON(data []byte) error {
	type plain Input
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	return d.Decode((*plain)(i))
}

// attribute returns the input as the attribute that would do the same.
func (in *ServiceInput) attribute() Attribute {
	a := Attribute{
		Type:         UserInput,
		ServiceSpecs: []ServiceSpec{{URL: in.URL, Organization: in.Organization}},
		Mappings:     Mappings{},
	}
	for _, one := range in.Inputs {
		a.Mappings[one.Name] = one.Value
	}
	return a
}

// Environment returns what the settings add to the environment of the processes of an application. See [Environment]; what was set by
// /node/userinput counts more than attributes.
func (s *Settings) Environment(app Application, inject bool) map[string]string {
	all := slices.Clone(s.Attributes)
	for i := range s.Inputs {
		all = append(all, s.Inputs[i].attribute())
	}
	return Environment(all, app, inject)
}

func getInputs(c *call) error { return c.sendInputs(http.StatusOK, c.agent.Settings().Inputs) }

// sendInputs answers with inputs as this caller may see them.
func (c *call) sendInputs(status int, all []ServiceInput) error {
	shown := []ServiceInput{}
	for _, in := range all {
		inputs := []Input{}
		for _, one := range in.Inputs {
			if c.clearance().hidesVariable(one.Name) {
				one.Value = masked
			}
			inputs = append(inputs, one)
		}
		in.Inputs = inputs
		shown = append(shown, in)
	}
	return c.json(status, shown)
}

// inputs reads and checks the inputs of a client. The applications need not exist yet.
func (c *call) inputs() (all []ServiceInput, err error) {
	if err := c.decode("userinput", &all); err != nil {
		return nil, err
	}
	if len(all) > maxAttributes {
		return nil, &BadInput{Input: "userinput", Text: "there are too many services"}
	}
	for i := range all {
		in := &all[i]
		in.Organization = cmp.Or(in.Organization, c.cfg.Organization)
		if err := errors.Join(checkName("userinput.serviceUrl", in.URL),
			checkName("userinput.serviceOrgid", in.Organization)); err != nil {
			return nil, err
		}
		switch {
		case in.URL == "":
			return nil, &BadInput{Input: "userinput.serviceUrl", Text: "a service is needed"}
		case in.Arch != "" && !isOurArch(in.Arch):
			return nil, &BadInput{Input: "userinput.serviceArch", Text: "this is not the architecture of the node"}
		case in.VersionRange != "" && !isVersionRange(in.VersionRange):
			return nil, &BadInput{
				Input: "userinput.serviceVersionRange",
				Text:  "a range is like [1.0,2) or [1.0.0,INFINITY)",
			}
		}
		a := in.attribute()
		if err := c.checkMappings(&a); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// putInputs replaces all inputs, and patchInputs those of the same name for the same service.
func putInputs(c *call) error {
	return c.editInputs(func(_, given []ServiceInput) []ServiceInput { return given })
}

func patchInputs(c *call) error { return c.editInputs(mergeInputs) }

func (c *call) editInputs(change func(old, given []ServiceInput) []ServiceInput) error {
	given, err := c.inputs()
	if err != nil {
		return err
	}
	err = c.agent.Edit(c.r.Context(), func(s *Settings) error {
		s.Inputs = change(s.Inputs, given)
		if len(s.Inputs) > maxAttributes {
			return &BadInput{Input: "userinput", Text: "there are too many services"}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return c.sendInputs(http.StatusCreated, given)
}

func mergeInputs(old, given []ServiceInput) []ServiceInput {
	all := slices.Clone(old)
	for _, in := range given {
		i := slices.IndexFunc(all, func(o ServiceInput) bool {
			return o.URL == in.URL && o.Organization == in.Organization
		})
		if i < 0 {
			all = append(all, in)
			continue
		}
		all[i].Inputs = replaced(all[i].Inputs, in.Inputs, func(i Input) string { return i.Name })
	}
	return all
}

// replaced returns a list with what is given at its end, instead of what had the same name.
func replaced[T any](old, given []T, name func(T) string) []T {
	kept := slices.DeleteFunc(slices.Clone(old), func(o T) bool {
		return slices.ContainsFunc(given, func(n T) bool { return name(n) == name(o) })
	})
	return append(kept, given...)
}

func deleteInputs(c *call) error {
	if err := c.agent.Edit(c.r.Context(), func(s *Settings) error { s.Inputs = nil; return nil }); err != nil {
		return err
	}
	return c.nothing()
}
