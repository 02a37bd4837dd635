package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestMergeAppLayers(t *testing.T) {
	const shop, staging, web = "[app:shop]\n", "[app:staging]\n", "\n[program:web]\n"
	const private = "environment=A=1\nenv_files=.env\nsecret_env=A:/key\nservice=web\naddress=10.0.0.5/24\n" +
		"sockets=tcp://:81\nstate_directory=a\nruntime_directory=a\ndirectory=/data\nstdout_logfile=AUTO,/log\n" +
		"stderr_logfile=~/log\nserverurl=unix:///s\n"
	const separate = "sockets=unix://%(here)s/s\nstate_directory=%(group_name)s\ndirectory=api\n" +
		"stdout_logfile=/dev/stdout\nstderr_logfile=/log/%(group_name)s\ncommand=a /srv/shopping\n"
	for name, tt := range map[string]struct {
		files []string
		// text is empty if the files are refused. message is a part of the error, the notes or the warnings.
		text, message string
	}{
		"one file": {
			files: []string{"; a\n" + shop + "context=\n  prod\nsoak=1\n"},
			text:  "; a\n" + shop + "; context=\n;   prod\nsoak=1\n",
		},
		"the same app": {
			files: []string{shop + web + "replicas=3\n" + private, "\ufeff[program:web]\r\n  Replicas: 1\r\n[notify:a]"},
			text:  shop + web + private + "Replicas: 1\n\n[notify:a]\n",
		},
		"several lines": {
			files: []string{shop + "prepare=a#b #c ;d\n\n [ e ]\n; f\n", shop + " keep=1"},
			text:  shop + "prepare=a#b #c ;d\n    \n    [ e ]\nkeep=1\n",
		},
		"every kind of section": {
			files: []string{
				shop + "path=/a\nenvironment=A=1\nenv_files=a\n" + web + private + "[program-default]\n" + private +
					"[eventlistener:a]\n" + private + "[template:a]\ntarget=/etc/a\n",
				staging,
			},
			text:    staging + web + "\n[program-default]\n\n[eventlistener:a]\n",
			message: "1.conf:2: [app:staging] path: staging does not inherit",
		},
		"separate values": {files: []string{shop + web + separate, staging}, text: staging + web + separate},
		"own values":      {files: []string{shop + web + private, staging + web + private, staging}, text: staging + web + private},
		"a fixed port":    {files: []string{shop + web + "port=80", staging}, text: staging + web + "port=auto\n"},
		"a domain":        {files: []string{shop + web + "domain=a.test", staging}, text: staging + web + "port=auto\n"},
		"dependencies": {
			files: []string{shop + web + "depends_on=shop,shop:a,myshop:a", staging},
			text:  staging + web + "depends_on=shop,staging:a,myshop:a\n",
		},
		"a heartbeat": {
			files:   []string{shop + "after=curl https://a.test", staging},
			text:    staging + "after=curl https://a.test\n",
			message: "after: staging shares this URL",
		},
		"a port in a command": {files: []string{shop + web + "port=80\ncommand=a :80", staging}, message: "use port 80"},
		"a repeated port": {
			files: []string{shop + web + "port=80\ncommand=a :80", staging + web + "port=80"},
			text:  staging + web + "command=a :80\nport=80\n",
		},
		"a path in a command": {files: []string{shop + "after=a /srv/shop/shared/db", staging}, message: "use /srv/shop,"},
		"renamed back":        {files: []string{shop, staging, shop}, message: "3.conf:1: "},
		"an empty overlay":    {files: []string{shop, ""}, message: "2.conf: the file has no section"},
		"two apps":            {files: []string{shop, staging + shop}, message: "2.conf:2: "},
		"a bad value":         {files: []string{shop + "keep=1", "\n\n" + shop + "soak=x"}, message: "2.conf:4: "},
		"a bad line":          {files: []string{shop, shop + "soak"}, message: "2.conf:2: "},
	} {
		var layers []AppLayer
		for i, text := range tt.files {
			layers = append(layers, AppLayer{Path: fmt.Sprint(i+1, ".conf"), Text: []byte(text)})
		}
		app, err := MergeAppLayers(layers)
		messages := fmt.Sprint(err, app.Notes, app.Warnings)
		if string(app.Text) != tt.text || !strings.Contains(messages, tt.message) {
			t.Errorf("%s: got %q and %s, want %q and %s", name, app.Text, messages, tt.text, tt.message)
		}
	}
}
