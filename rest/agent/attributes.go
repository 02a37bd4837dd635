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
	id, err := c.param("id")
	if err != nil {
		return err
	}
	all := c.agent.Settings()
	if i := all.find(id); i >= 0 {
		return c.sendAttributes(all.Attributes[i : i+1])
	}
	return c.sendAttributes(nil)
}

func (c *call) sendAttributes(all []Attribute) error {
	body := attributesBody{[]Attribute{}}
	apps := c.agent.Applications()
	for _, a := range all {
		body.Attributes = append(body.Attributes, c.shown(a, apps))
	}
	return c.json(http.StatusOK, body)
}

// sendAttribute answers with one.
func (c *call) sendAttribute(status int, a Attribute) error {
	return c.json(status, c.shown(a, c.agent.Applications()))
}

func postAttribute(c *call) error {
	var in attributeInput
	if err := c.decode("", &in); err != nil {
		return err
	}
	a, err := c.attribute(&in)
	if err != nil {
		return err
	}
	a.ID = newID()
	again := c.agent.Node().State == Configuring // a client that registers the node again sends the attributes that are kept
	err = c.agent.Edit(c.r.Context(), func(s *Settings) error {
		i := slices.IndexFunc(s.Attributes, func(b Attribute) bool { return a.same(&b) })
		switch {
		case i < 0:
			return s.add(a)
		case !again:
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

// postWithID answers to what the original has no meaning for.
func postWithID(*call) error {
	return &WrongState{"an attribute is created without an id in the path"}
}

func putAttribute(c *call) error {
	var in attributeInput
	if err := c.decode("", &in); err != nil {
		return err
	}
	a, err := c.attribute(&in)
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
	part, err := c.partOf(&in)
	if err != nil {
		return err
	}
	if !attributeTypes[part.Type].patchable {
		return &BadInput{Input: "type", Text: part.Type.String() + " can only be replaced"}
	}
	return c.editAttribute(func(s *Settings, i int) (merged Attribute, err error) {
		merged, err = c.merge(s.Attributes[i], part)
		if err == nil {
			s.Attributes[i] = merged
		}
		return merged, err
	})
}

// editAttribute has change work on the attribute that the path names, and answers with what it returns.
func (c *call) editAttribute(change func(s *Settings, i int) (Attribute, error)) error {
	id, err := c.param("id")
	if err != nil {
		return err
	}
	var changed Attribute
	if err := c.agent.Edit(c.r.Context(), func(s *Settings) (err error) {
		i := s.find(id)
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

// merge returns an attribute with the mappings and specs of part over its own.
func (c *call) merge(a, part Attribute) (Attribute, error) {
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
		return c.empty() // gone is gone
	}
	return err
}

// newID returns a random UUID (version 4 of RFC 9562).
func newID() string {
	var b [16]byte
	rand.Read(b[:]) // never fails
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}
