package agent

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
)

// ServiceInput holds the variables that a user has set for one application through /node/userinput.
type ServiceInput struct {
	Organization string  `json:"serviceOrgid"`
	URL          string  `json:"serviceUrl"`
	Arch         string  `json:"serviceArch,omitempty"`
	VersionRange string  `json:"serviceVersionRange,omitempty"` // VersionRange is stored but has no effect.
	Inputs       []Input `json:"inputs"`
}

// Input is one user-defined variable. Value is decoded JSON, with numbers as json.Number.
type Input struct {
	Name  string `json:"name"`
	Value any    `json:"value"`
}

// UnmarshalJSON decodes a JSON object and keeps numbers as json.Number.
func (i *Input) UnmarshalJSON(data []byte) error {
	type plain Input
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	return inField("inputs", d.Decode((*plain)(i)))
}

// toAttribute converts the input to the equivalent UserInput attribute.
func (in *ServiceInput) toAttribute() Attribute {
	a := Attribute{
		Type:         UserInput,
		ServiceSpecs: []ServiceSpec{{URL: in.URL, Organization: in.Organization}},
		Mappings:     Mappings{},
	}
	for _, item := range in.Inputs {
		a.Mappings[item.Name] = item.Value
	}
	return a
}

// Environment returns the environment variables that the settings add to the processes of app. It works like
// the function [Environment], and values from /node/userinput override attributes.
func (s *Settings) Environment(app Application, inject bool) map[string]string {
	all := slices.Clone(s.Attributes)
	for i := range s.Inputs {
		all = append(all, s.Inputs[i].toAttribute())
	}
	return Environment(all, app, inject)
}

func getInputs(c *call) error { return c.sendInputs(http.StatusOK, c.agent.Settings().Inputs) }

// sendInputs responds with the user inputs, masking the values that the client may not see.
func (c *call) sendInputs(status int, all []ServiceInput) error {
	view := []ServiceInput{}
	for _, in := range all {
		inputs := []Input{}
		for _, item := range in.Inputs {
			if c.clearance().hidesVariable(item.Name) {
				item.Value = masked
			}
			inputs = append(inputs, item)
		}
		in.Inputs = inputs
		view = append(view, in)
	}
	return c.writeJSON(status, view)
}

// readInputs parses and validates the user inputs in the request body. The applications need not exist yet.
func (c *call) readInputs() (all []ServiceInput, err error) {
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
		case in.Arch != "" && !isLocalArch(in.Arch):
			return nil, &BadInput{Input: "userinput.serviceArch", Text: "this is not the architecture of the node"}
		case in.VersionRange != "" && !isVersionRange(in.VersionRange):
			return nil, &BadInput{
				Input: "userinput.serviceVersionRange",
				Text:  "expected a version range such as [1.0,2) or [1.0.0,INFINITY)",
			}
		}
		a := in.toAttribute()
		if err := c.checkMappings(&a); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// putInputs replaces all user inputs. In contrast, patchInputs replaces only the inputs with the same service
// and name.
func putInputs(c *call) error {
	return c.editInputs(func(_, given []ServiceInput) []ServiceInput { return given })
}

func patchInputs(c *call) error { return c.editInputs(mergeInputs) }

func (c *call) editInputs(change func(old, given []ServiceInput) []ServiceInput) error {
	given, err := c.readInputs()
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
		all[i].Inputs = replaceByName(all[i].Inputs, in.Inputs, func(i Input) string { return i.Name })
	}
	return all
}

// replaceByName returns old without the elements whose names occur in given, followed by given.
func replaceByName[T any](old, given []T, name func(T) string) []T {
	kept := slices.DeleteFunc(slices.Clone(old), func(o T) bool {
		return slices.ContainsFunc(given, func(n T) bool { return name(n) == name(o) })
	})
	return append(kept, given...)
}

func deleteInputs(c *call) error {
	if err := c.agent.Edit(c.r.Context(), func(s *Settings) error { s.Inputs = nil; return nil }); err != nil {
		return err
	}
	return c.writeNoContent()
}
