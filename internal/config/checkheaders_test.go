package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestHealthCheckOfApp(t *testing.T) {
	const web = "[program:web]\ncommand=web\n"
	const ready = "ready_check=tcp://localhost:1\n"
	for options, want := range map[string]string{
		ready: "tcp://localhost:1 10s 3",
		ready + "alive_period=1\nalive_failures=5": "tcp://localhost:1 1s 5",
		ready + "alive_check=tcp://localhost:2":    "tcp://localhost:2 10s 3",
		"ready_check=/bin/true":                    " 0s 0",
	} {
		c := loadApps(t, 1, web+ready, map[string]string{"shop": web + options})
		shop, _ := c.Group("shop")
		h := shop.Specs[0].HealthCheck()
		if got := fmt.Sprint(h.Check, h.Period, h.Failures); got != want {
			t.Errorf("%q: got %q, want %q", options, got, want)
		}
		if own, _ := c.Group("web"); own.Specs[0].HealthCheck().IsNetwork() {
			t.Error("the ready_check keeps running outside an app")
		}
	}
}

func TestCheckHeaders(t *testing.T) {
	const web = "[program:web]\ncommand=web\nready_check=tcp://localhost:1\n"
	before, _ := loadApps(t, 1, web, nil).Group("web")
	c := loadApps(t, 1, web+"check_headers=X-Pass: hunter2\n", nil)
	after, _ := c.Group("web")
	if got, want := fmt.Sprint(ChangedValues(before, after, "web")), "[check_headers X-Pass: (none) -> ***]"; got != want {
		t.Errorf("changes: got %s, want %s", got, want)
	}
	if got := encodeAndDecode(t, after.Specs[0]).CheckHeaders[0].Value.Reveal(); got != "hunter2" {
		t.Errorf("an upgrade hands over the value %q", got)
	}
	if got := fmt.Sprint(c.Warnings); !strings.Contains(got, "no effect without an http") {
		t.Errorf("warnings: got %s, want one about the unused headers", got)
	}
}
