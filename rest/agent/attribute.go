package agent

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"slices"
)

// Settings holds the data that a node stores for the clients of this API.
type Settings struct {
	Attributes []Attribute     `json:"attributes"` // Attributes is ordered from oldest to newest.
	Services   []ServiceConfig `json:"services"`
	Inputs     []ServiceInput  `json:"inputs,omitempty"`
	Policy     *NodePolicy     `json:"policy,omitempty"` // Policy is nil if no node policy is set.
}

// Clone returns a copy of s with its own slices. The copy is shallow, because the maps and slices inside the
// elements are never modified in place.
func (s Settings) Clone() Settings {
	s.Attributes = slices.Clone(s.Attributes)
	s.Services = slices.Clone(s.Services)
	s.Inputs = slices.Clone(s.Inputs)
	return s
}

// An Attribute is a setting for the node or for some of its applications. Its JSON form is the one that
// /attribute uses, but without masking.
type Attribute struct {
	ID           string        `json:"id"` // ID is a UUID.
	Type         AttributeType `json:"type"`
	Label        string        `json:"label"`
	Publishable  bool          `json:"publishable"`
	HostOnly     bool          `json:"host_only"`     // HostOnly hides the attribute from processes.
	ServiceSpecs []ServiceSpec `json:"service_specs"` // An empty list means all applications.
	Mappings     Mappings      `json:"mappings"`
}

// ServiceSpec identifies an application by its URL and organization.
type ServiceSpec struct {
	URL          string `json:"url"`
	Organization string `json:"organization"`
}

// Mappings holds an attribute's values as decoded JSON, with numbers as json.Number.
type Mappings map[string]any

// UnmarshalJSON decodes a JSON object and keeps numbers as json.Number.
func (m *Mappings) UnmarshalJSON(data []byte) error {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	var object map[string]any
	err := d.Decode(&object)
	*m = object
	return inField("mappings", err)
}

// ArchitectureAttribute returns the built-in attribute that reports a node's CPU architecture. The arch
// argument is a GOARCH value.
func ArchitectureAttribute(id, arch string) Attribute {
	return Attribute{
		ID:          id,
		Type:        Architecture,
		Label:       "Architecture",
		Publishable: true,
		Mappings:    Mappings{"architecture": arch},
	}
}

// appliesTo reports whether the attribute applies to app, and whether it names app explicitly.
func (a *Attribute) appliesTo(app *Application) (applies, explicit bool) {
	if len(a.ServiceSpecs) == 0 {
		return true, false
	}
	explicit = slices.ContainsFunc(a.ServiceSpecs, app.matches)
	return explicit, explicit
}

// isDuplicateOf reports whether two attributes have the same type, label, applications and mappings.
func (a *Attribute) isDuplicateOf(b *Attribute) bool {
	return a.Type == b.Type && a.Label == b.Label && slices.Equal(a.ServiceSpecs, b.ServiceSpecs) &&
		reflect.DeepEqual(a.Mappings, b.Mappings)
}

// attributeView returns the attribute as the client may see it, with secrets masked and applications named by
// their local URL.
func (c *call) attributeView(a Attribute, apps []Application) Attribute {
	specs := make([]ServiceSpec, 0, len(a.ServiceSpecs))
	for _, spec := range a.ServiceSpecs {
		if i := slices.IndexFunc(apps, func(app Application) bool { return app.matches(spec) }); i >= 0 {
			spec.URL = apps[i].url()
		}
		specs = append(specs, spec)
	}
	a.ServiceSpecs = specs
	a.Mappings = maskMappings(a.Type, a.Mappings, c.clearance())
	return a
}

// storageForm returns the attribute in the format of /service/config, where the type-specific fields are next
// to a "meta" object.
func (a Attribute) storageForm() map[string]any {
	object := map[string]any{}
	if attributeTypes[a.Type].freeForm {
		object["mappings"] = a.Mappings
	} else {
		maps.Copy(object, a.Mappings)
	}
	object["meta"] = metaBody{ID: a.ID, Type: a.Type, Label: a.Label, HostOnly: a.HostOnly, Publishable: a.Publishable}
	object["service_specs"] = a.ServiceSpecs
	return object
}

type metaBody struct {
	ID          string        `json:"id"`
	Type        AttributeType `json:"type"`
	Label       string        `json:"label"`
	HostOnly    bool          `json:"host_only"`
	Publishable bool          `json:"publishable"`
}

// attributeInput is an attribute in a request body. A nil field was absent, and any ID is ignored.
type attributeInput struct {
	Type         *string       `json:"type"`
	Label        *string       `json:"label"`
	Publishable  *bool         `json:"publishable"`
	HostOnly     bool          `json:"host_only"`
	ServiceSpecs []ServiceSpec `json:"service_specs"`
	Mappings     Mappings      `json:"mappings"`
}

// parseAttribute validates a complete attribute from a request.
func (c *call) parseAttribute(in *attributeInput) (Attribute, error) {
	a, err := c.parsePartialAttribute(in)
	if err != nil {
		return a, err
	}
	switch {
	case in.Label == nil:
		return a, &BadInput{Input: "label", Text: "a label is needed"}
	case in.Publishable == nil:
		return a, &BadInput{Input: "publishable", Text: "publishable must be true or false"}
	case in.Mappings == nil:
		return a, &BadInput{Input: "mappings", Text: "mappings are needed"}
	}
	a.Label = *in.Label
	a.Publishable = *in.Publishable
	a.HostOnly = in.HostOnly
	if err := checkName("label", a.Label); err != nil {
		return a, err
	}
	return a, c.checkMappings(&a)
}

// parsePartialAttribute validates the type and the service specs of an attribute, which is all that PATCH
// requires. It copies the mappings unchecked.
func (c *call) parsePartialAttribute(in *attributeInput) (a Attribute, err error) {
	if in.Type == nil || *in.Type == "" {
		return a, &BadInput{Input: "type", Text: "a type is needed"}
	}
	a.Type, err = ParseAttributeType(*in.Type)
	if err != nil {
		return a, &BadInput{Input: "mappings", Text: err.Error()}
	}
	if a.Type == Architecture {
		return a, &BadInput{Input: "type", Text: "the architecture of a node cannot be changed"}
	}
	a.ServiceSpecs, err = c.parseSpecs(in.ServiceSpecs)
	a.Mappings = in.Mappings
	return a, err
}

// parseSpecs validates the applications that an attribute names and removes duplicates. The applications need
// not exist yet.
func (c *call) parseSpecs(given []ServiceSpec) ([]ServiceSpec, error) {
	specs := make([]ServiceSpec, 0, len(given))
	for _, spec := range given {
		if spec.URL == "" {
			return nil, &BadInput{Input: "service_specs.url", Text: "a service is needed"}
		}
		if err := errors.Join(checkName("service_specs.url", spec.URL),
			checkName("service_specs.organization", spec.Organization)); err != nil {
			return nil, err
		}
		spec.Organization = cmp.Or(spec.Organization, c.cfg.Organization)
		if !slices.Contains(specs, spec) {
			specs = append(specs, spec)
		}
	}
	return specs, nil
}

// These constants limit how much data clients can store on a node.
const (
	maxAttributes    = 1000
	maxAttributeSize = 64 << 10 // The size is measured in bytes of JSON.
)

// checkSize returns an error if an attribute is too large to store.
func checkSize(a *Attribute) error {
	if data, err := json.Marshal(a); err != nil || len(data) > maxAttributeSize {
		return &BadInput{Input: "mappings", Text: "the attribute is too large"}
	}
	return nil
}

// addAttribute appends an attribute, or returns an error if there are already maxAttributes.
func (s *Settings) addAttribute(a Attribute) error {
	if len(s.Attributes) >= maxAttributes {
		return &BadInput{Input: "attribute", Text: "there are too many attributes"}
	}
	s.Attributes = append(s.Attributes, a)
	return nil
}

// attributeIndex returns the index of the attribute with the given ID, or -1.
func (s *Settings) attributeIndex(id string) int {
	return slices.IndexFunc(s.Attributes, func(a Attribute) bool { return a.ID == id })
}
