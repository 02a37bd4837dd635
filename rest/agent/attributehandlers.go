package agent

import (
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
)

type attributesBody struct {
	Attributes []Attribute `json:"attributes"`
}

func listAttributes(c *call) error { return c.sendAttributes(c.agent.Settings().Attributes) }

func getAttribute(c *call) error {
	id, err := c.pathParam("id")
	if err != nil {
		return err
	}
	all := c.agent.Settings()
	if i := all.attributeIndex(id); i >= 0 {
		return c.sendAttributes(all.Attributes[i : i+1])
	}
	return c.sendAttributes(nil)
}

func (c *call) sendAttributes(all []Attribute) error {
	body := attributesBody{Attributes: []Attribute{}}
	apps := c.agent.Applications()
	for _, a := range all {
		body.Attributes = append(body.Attributes, c.attributeView(a, apps))
	}
	return c.writeJSON(http.StatusOK, body)
}

// sendAttribute responds with one attribute, with its secrets masked.
func (c *call) sendAttribute(status int, a Attribute) error {
	return c.writeJSON(status, c.attributeView(a, c.agent.Applications()))
}

// readAttribute parses and validates the complete attribute in the request body.
func (c *call) readAttribute() (Attribute, error) {
	var in attributeInput
	if err := c.decode("", &in); err != nil {
		return Attribute{}, err
	}
	return c.parseAttribute(&in)
}

func postAttribute(c *call) error {
	a, err := c.readAttribute()
	if err != nil {
		return err
	}
	a.ID = newID()
	// A client that registers the node again resends the stored attributes, so duplicates are accepted while
	// the node is configuring.
	allowDuplicate := c.agent.Node().State == Configuring
	err = c.agent.Edit(c.r.Context(), func(s *Settings) error {
		i := slices.IndexFunc(s.Attributes, func(b Attribute) bool { return a.isDuplicateOf(&b) })
		switch {
		case i < 0:
			return s.addAttribute(a)
		case !allowDuplicate:
			return errDuplicate
		}
		a = s.Attributes[i]
		return nil
	})
	if err != nil {
		return err
	}
	return c.sendAttribute(http.StatusCreated, a)
}

// postWithID rejects POST /attribute/{id}, which has no meaning in Open Horizon either.
func postWithID(*call) error {
	return &WrongState{Text: "to create an attribute, send POST without an id in the path"}
}

func putAttribute(c *call) error {
	a, err := c.readAttribute()
	if err != nil {
		return err
	}
	return c.editAttribute(func(s *Settings, i int) (Attribute, error) {
		if s.Attributes[i].Type == Architecture {
			return a, &BadInput{Input: "type", Text: "the architecture of a node cannot be changed"}
		}
		a.ID = s.Attributes[i].ID
		s.Attributes[i] = a
		return a, nil
	})
}

func patchAttribute(c *call) error {
	var in attributeInput
	if err := c.decode("", &in); err != nil {
		return err
	}
	part, err := c.parsePartialAttribute(&in)
	if err != nil {
		return err
	}
	if !attributeTypes[part.Type].patchable {
		return &BadInput{Input: "type", Text: part.Type.String() + " cannot be patched: replace it with PUT"}
	}
	return c.editAttribute(func(s *Settings, i int) (merged Attribute, err error) {
		merged, err = c.mergeAttribute(s.Attributes[i], part)
		if err == nil {
			s.Attributes[i] = merged
		}
		return merged, err
	})
}

// editAttribute applies change to the attribute whose ID is in the path, and responds with the attribute that
// change returns.
func (c *call) editAttribute(change func(s *Settings, i int) (Attribute, error)) error {
	id, err := c.pathParam("id")
	if err != nil {
		return err
	}
	var changed Attribute
	if err := c.agent.Edit(c.r.Context(), func(s *Settings) (err error) {
		i := s.attributeIndex(id)
		if i < 0 {
			return errNoAttribute
		}
		changed, err = change(s, i)
		return err
	}); err != nil {
		return err
	}
	return c.sendAttribute(http.StatusOK, changed)
}

// mergeAttribute returns a with the service specs and mappings of part added. The mappings of part take
// precedence.
func (c *call) mergeAttribute(a, part Attribute) (Attribute, error) {
	if a.Type != part.Type {
		return a, &BadInput{Input: "type", Text: "the attribute has another type"}
	}
	a.ServiceSpecs = slices.Clone(a.ServiceSpecs)
	for _, spec := range part.ServiceSpecs {
		if !slices.Contains(a.ServiceSpecs, spec) {
			a.ServiceSpecs = append(a.ServiceSpecs, spec)
		}
	}
	mappings := Mappings{}
	maps.Copy(mappings, a.Mappings)
	maps.Copy(mappings, part.Mappings)
	a.Mappings = mappings
	return a, c.checkMappings(&a)
}

func deleteAttribute(c *call) error {
	err := c.editAttribute(func(s *Settings, i int) (Attribute, error) {
		deleted := s.Attributes[i]
		if deleted.Type == Architecture {
			return deleted, &BadInput{Input: "type", Text: "the architecture of a node cannot be removed"}
		}
		s.Attributes = slices.Delete(s.Attributes, i, i+1)
		return deleted, nil
	})
	if errors.Is(err, errNoAttribute) {
		return c.writeEmpty() // Deleting a missing attribute counts as success.
	}
	return err
}

// newID returns a random UUID (version 4 of RFC 9562).
func newID() string {
	var b [16]byte
	rand.Read(b[:])         // rand.Read never returns an error.
	b[6] = b[6]&0x0f | 0x40 // Set the version to 4.
	b[8] = b[8]&0x3f | 0x80 // Set the RFC 9562 variant.
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}
