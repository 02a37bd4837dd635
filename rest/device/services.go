package device

import (
	"context"
	"strconv"
)

// This file has the handlers that act on an application or a service and respond with the text "OK".

func restart(c *call) error {
	return c.runOnApp(func(app string, f fields) error {
		return c.h.cfg.Device.RestartApp(c.r.Context(), app, f.flag("force"))
	})
}

func purgeApp(c *call) error {
	return c.runOnApp(func(app string, f fields) error {
		return c.h.cfg.Device.Purge(c.r.Context(), app, f.flag("force"))
	})
}

// runOnApp calls do with the request's application and body fields, and responds with "OK" on success.
func (c *call) runOnApp(do func(app string, f fields) error) error {
	app, f, err := c.readAppAndFields()
	if err == nil {
		err = do(app, f)
	}
	if err != nil {
		return err
	}
	return c.writeText("OK")
}

// startService adapts Services.StartService for serviceHandler. It ignores force, because a start takes no
// update lock.
func startService(s Services, ctx context.Context, app, service string, _ bool) error {
	return s.StartService(ctx, app, service)
}

// serviceHandler returns a handler that calls do for the service that the request body names.
func serviceHandler(do func(s Services, ctx context.Context, app, service string, force bool) error) func(*call) error {
	return func(c *call) error {
		return c.runOnApp(func(app string, f fields) error {
			services, ok := c.h.cfg.Device.(Services)
			if !ok {
				return &NotPossible{Text: "the services of this node can only be started and stopped together"}
			}
			name, err := c.resolveService(app, f)
			if err != nil {
				return err
			}
			return do(services, c.r.Context(), app, name, f.flag("force"))
		})
	}
}

// resolveService returns the name of the service that the body selects by serviceName or imageId.
func (c *call) resolveService(app string, f fields) (string, error) {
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
