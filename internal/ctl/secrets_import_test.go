package ctl

import (
	"strings"
	"testing"
)

func TestAdviseFirstDeploy(t *testing.T) {
	enterFolder(t, map[string]string{
		"supvisors.conf":      "[app:chat]\ncontext=prod\n",
		"eu.conf":             "[app:chat]\ncontext=eu\n",
		"deploy/staging.conf": "[app:chat-staging]\n",
	})
	for _, test := range []struct{ app, context, want string }{
		{app: "chat", context: "prod", want: "run: ctl deploy"},
		{app: "chat", context: "eu", want: "run: ctl deploy -f supvisors.conf -f eu.conf"},
		{app: "chat-staging", context: "prod", want: "run: ctl deploy -f supvisors.conf -f deploy/staging.conf"},
		{app: "blog", context: "prod", want: "files that define [app:blog]"},
	} {
		if got := adviseFirstDeploy("ctl", test.app, test.context); !strings.HasSuffix(got, test.want) {
			t.Errorf("%s in %s: got %q, want the ending %q", test.app, test.context, got, test.want)
		}
	}
}
