package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestSpareNeedsOneMorePort(t *testing.T) {
	for options, hasSpare := range map[string]bool{
		"":                              false,
		"domain=a.test":                 true,
		"domain=a.test\nexclusive=true": false,
		"domain=a.test\nsockets=tcp://127.0.0.1:8000": false,
	} {
		err := loadMarkedShop(t, webSection+"port=8000\n"+options+"\n[program:api]\ncommand=api\nport=8001").AppError("shop")
		if (err != nil) != hasSpare || hasSpare && !strings.Contains(fmt.Sprint(err), "for its spare") {
			t.Errorf("%q: got the error %v, want an overlap: %v", options, err, hasSpare)
		}
	}
}
