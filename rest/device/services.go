package device

import (
	"context"
	"strconv"
)

// The routes that act on applications and answer with OK.

func restart(c *call) error {
	return c.onApp(func(app string, f fields) error {
		return c.h.cfg.Device.RestartApp(c.r.Context(), app, f.flag("force"))
	})
}

func purgeApp(c *call) error {
	return c.onApp(func(app string, f fields) error {
		return c.h.cfg.Device.Purge(c.r.Context(), app, f.flag("force"))
	})
}

// onApp does something with the application of a request and the fields of its body.
func (c *call) onApp(do func(app string, f fields) error) error {
	app, f, err := c.subject()
	if err == nil {
		err = do(app, f)
	}
	if err != nil {
		return err
	}
	return c.text("OK")
}

// startService starts one. A start needs no lock.
func startService(s Services, ctx context.Context, app, service string, _ bool) error {
	return s.StartService(ctx, app, service)
}

// onService does something with the service that the body names.
func onService(do func(s Services, ctx context.Context, app, service string, force bool) error) func(*call) error {
	return func(c *call) error {
		return c.onApp(func(app string, f fields) error {
			services, ok := c.h.cfg.Device.(Services)
			if !ok {
				return &NotPossible{Text: "the services of this node are started and stopped together"}
			}
			name, err := c.service(app, f)
			if err != nil {
				return err
			}
			return do(services, c.r.Context(), app, name, f.flag("force"))
		})
	}
}

// service returns the name of the service that a body names, by it or by its number.
func (c *call) service(app string, f fields) (string, error) {
	name, err := f.text("serviceName")
	if err != nil {
		return "", err
	}
	id, err := f.text("imageId")
	if err != nil {
		return "", err
	}
	if name == "" && id == "" {
		return "", &BadRequest{Text: "the body must name a service: serviceName or imageId"}
	}
	a, err := c.h.cfg.Device.App(c.r.Context(), app, false)
	if err != nil {
		return "", err
	}
	for _, s := range a.Services {
		if s.Name == name || name == "" && strconv.Itoa(s.ID) == id {
			return s.Name, nil
		}
	}
	return "", &NotFound{Text: "Service not found"}
}
