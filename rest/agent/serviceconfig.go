package agent

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
)

// ServiceConfig holds the options, other than attributes, that a client has posted for an application. They are
// stored and reported, but have no effect.
type ServiceConfig struct {
	Application   string `json:"application"` // Application is the name of the process group.
	VersionRange  string `json:"version_range"`
	AutoUpgrade   bool   `json:"auto_upgrade"`
	ActiveUpgrade bool   `json:"active_upgrade"`
}

type configsBody struct {
	Config []configBody `json:"config"`
}

// configBody describes an application and the attributes that apply to it in a /service/config response.
type configBody struct {
	URL           string           `json:"sensor_url"`
	Organization  string           `json:"sensor_org"`
	VersionRange  string           `json:"sensor_version"`
	AutoUpgrade   bool             `json:"auto_upgrade"`
	ActiveUpgrade bool             `json:"active_upgrade"`
	Attributes    []map[string]any `json:"attributes"`
}

func serviceConfigs(c *call) error {
	return c.writeJSON(http.StatusOK, configsBody{Config: c.configBodies()})
}

// configBodies returns the service configuration of every application.
func (c *call) configBodies() []configBody {
	configs := []configBody{}
	apps := c.agent.Applications()
	settings := c.agent.Settings()
	for i := range apps {
		app := &apps[i]
		config := ServiceConfig{VersionRange: anyVersion, AutoUpgrade: true}
		if j := settings.serviceIndex(app.Name); j >= 0 {
			config = settings.Services[j]
		}
		b := configBody{
			URL:           app.url(),
			Organization:  app.Organization,
			VersionRange:  config.VersionRange,
			AutoUpgrade:   config.AutoUpgrade,
			ActiveUpgrade: config.ActiveUpgrade,
			Attributes:    []map[string]any{},
		}
		for j := range settings.Attributes {
			if applies, _ := settings.Attributes[j].appliesTo(app); applies {
				b.Attributes = append(b.Attributes, c.attributeView(settings.Attributes[j], apps).storageForm())
			}
		}
		configs = append(configs, b)
	}
	return configs
}

// serviceIndex returns the index of an application's entry in s.Services, or -1.
func (s *Settings) serviceIndex(app string) int {
	return slices.IndexFunc(s.Services, func(config ServiceConfig) bool { return config.Application == app })
}

type serviceInput struct {
	URL           string           `json:"url"`
	Organization  string           `json:"organization"`
	Name          string           `json:"name"`
	Arch          string           `json:"arch"`
	VersionRange  string           `json:"versionRange"`
	AutoUpgrade   *bool            `json:"auto_upgrade"`
	ActiveUpgrade bool             `json:"active_upgrade"`
	Attributes    []attributeInput `json:"attributes"`
}

// serviceBody is the response to POST /service/config.
type serviceBody struct {
	URL           string      `json:"url"`
	Organization  string      `json:"organization"`
	Name          string      `json:"name"`
	Arch          string      `json:"arch"`
	VersionRange  string      `json:"versionRange"`
	AutoUpgrade   bool        `json:"auto_upgrade"`
	ActiveUpgrade bool        `json:"active_upgrade"`
	Attributes    []Attribute `json:"attributes"`
}

func configureService(c *call) error {
	var in serviceInput
	if err := c.decode("service", &in); err != nil {
		return err
	}
	app, err := c.validateService(&in)
	if err != nil {
		return err
	}
	attributes, err := c.parseServiceAttributes(app, in.Attributes)
	if err != nil {
		return err
	}
	config := ServiceConfig{
		Application:   app.Name,
		VersionRange:  in.VersionRange,
		AutoUpgrade:   in.AutoUpgrade == nil || *in.AutoUpgrade,
		ActiveUpgrade: in.ActiveUpgrade,
	}
	err = c.agent.Edit(c.r.Context(), func(s *Settings) error {
		if i := s.serviceIndex(app.Name); i >= 0 {
			s.Services[i] = config
		} else {
			s.Services = append(s.Services, config)
		}
		for i := range attributes {
			if err := s.upsert(&attributes[i], app); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	body := serviceBody{
		URL:           app.url(),
		Organization:  app.Organization,
		Name:          in.Name,
		Arch:          in.Arch,
		VersionRange:  config.VersionRange,
		AutoUpgrade:   config.AutoUpgrade,
		ActiveUpgrade: config.ActiveUpgrade,
		Attributes:    []Attribute{},
	}
	for _, a := range attributes {
		body.Attributes = append(body.Attributes, c.attributeView(a, []Application{*app}))
	}
	return c.writeJSON(http.StatusCreated, body)
}

// validateService validates a service configuration, fills in its defaults, and returns the application that it
// names.
func (c *call) validateService(in *serviceInput) (*Application, error) {
	if err := errors.Join(checkName("service.url", in.URL), checkName("service.organization", in.Organization),
		checkName("service.name", in.Name)); err != nil {
		return nil, err
	}
	apps := c.agent.Applications()
	i := slices.IndexFunc(apps, func(app Application) bool {
		return app.matches(ServiceSpec{URL: in.URL, Organization: in.Organization})
	})
	switch {
	case in.URL == "":
		return nil, &BadInput{
			Input: "service.url",
			Text:  "a url is needed: the name of the application, its alias or a URL that ends in the name",
		}
	case i < 0:
		return nil, c.unknownService("service", in.Organization)
	}
	if in.Arch != "" && !isLocalArch(in.Arch) {
		return nil, &BadInput{Input: "service.arch", Text: "this is not the architecture of the node"}
	}
	in.Arch = apps[i].Workload().Arch
	if in.VersionRange == "" {
		in.VersionRange = anyVersion
	}
	if !isVersionRange(in.VersionRange) {
		return nil, &BadInput{Input: "service.versionRange", Text: "expected a version range such as [1.0,2) or " +
			"[1.0.0,INFINITY)"}
	}
	if in.Name == "" {
		in.Name = apps[i].Name
	}
	return &apps[i], nil
}

// unknownService returns the refusal of a request that names no service of this node. organization may be empty.
func (c *call) unknownService(input, organization string) error {
	hint := c.organizationHint(cmp.Or(organization, c.cfg.Organization))
	return &BadInput{Input: input, Text: "there is no such service on this node" + hint}
}

// parseServiceAttributes validates the attributes in a service configuration. Each attribute type may occur
// only once.
func (c *call) parseServiceAttributes(app *Application, given []attributeInput) ([]Attribute, error) {
	var attributes []Attribute
	for i := range given {
		given[i].ServiceSpecs = nil // The attribute applies only to this service, whatever the client sent.
		a, err := c.parseAttribute(&given[i])
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(attributes, func(b Attribute) bool { return a.Type == b.Type }) {
			return nil, &BadInput{Input: "service.attributes", Text: "there are two attributes of one type"}
		}
		a.ServiceSpecs = []ServiceSpec{{URL: app.Name, Organization: app.Organization}}
		attributes = append(attributes, a)
	}
	return attributes, nil
}

// upsert stores a, replacing the attribute of the same type that applies only to app. It sets a.ID to the
// stored ID.
func (s *Settings) upsert(a *Attribute, app *Application) error {
	i := slices.IndexFunc(s.Attributes, func(b Attribute) bool {
		return b.Type == a.Type && len(b.ServiceSpecs) == 1 && app.matches(b.ServiceSpecs[0])
	})
	if i < 0 {
		a.ID = newID()
		return s.addAttribute(*a)
	}
	a.ID = s.Attributes[i].ID
	s.Attributes[i] = *a
	return nil
}

type serviceStatesBody struct {
	States []serviceStateBody `json:"configstates"`
}

type serviceStateBody struct {
	URL          string `json:"url"`
	Organization string `json:"org"`
	Version      string `json:"version"`
	State        string `json:"configState"`
}

// These are the values of configState in /service/configstate.
const (
	active    = "active"
	suspended = "suspended"
)

func serviceStates(c *call) error {
	body := serviceStatesBody{States: []serviceStateBody{}}
	for _, app := range c.agent.Applications() {
		state := active
		if app.Suspended {
			state = suspended
		}
		body.States = append(body.States, serviceStateBody{
			URL:          app.url(),
			Organization: app.Organization,
			Version:      app.Version,
			State:        state,
		})
	}
	return c.writeJSON(http.StatusOK, body)
}

func setServiceStates(c *call) error {
	var in struct {
		URL          string `json:"url"`
		Organization string `json:"org"`
		Version      string `json:"version"`
		State        string `json:"configState"`
	}
	if err := c.decode("", &in); err != nil {
		return err
	}
	if err := errors.Join(checkName("url", in.URL), checkName("org", in.Organization),
		checkName("version", in.Version)); err != nil {
		return err
	}
	switch {
	case in.URL != "" && in.Organization == "":
		return &BadInput{Input: "org", Text: "the organization of the service is needed"}
	case in.State != active && in.State != suspended:
		return &BadInput{Input: "configState", Text: "Supported state values are active and suspended"}
	}
	var names []string
	for _, app := range c.agent.Applications() {
		matches := in.URL == "" && (in.Organization == "" || in.Organization == app.Organization) ||
			app.matches(ServiceSpec{URL: in.URL, Organization: in.Organization})
		if matches && (in.Version == "" || in.Version == app.Version) {
			names = append(names, app.Name)
		}
	}
	if names == nil {
		return c.unknownService("url, org", in.Organization)
	}
	if err := c.agent.Suspend(c.r.Context(), names, in.State == suspended); err != nil {
		return err
	}
	return c.writeEmpty()
}
