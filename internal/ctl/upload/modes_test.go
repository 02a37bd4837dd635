package upload

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestDroppedModes(t *testing.T) {
	const shop, staging = "[app:shop]\n", "[app:staging]\n"
	const web, node = "[program:web]\ncommand=web\n", "environment=NODE_ENV=production\n"
	for name, tt := range map[string]struct{ base, overlay, want string }{
		"in the app":      {base: shop + node + web + "[program:a]\ncommand=a", overlay: staging, want: "2 NODE_ENV"},
		"in a program":    {base: shop + web + node, overlay: staging, want: "4 NODE_ENV"},
		"in the defaults": {base: shop + "[program-default]\n" + node + web, overlay: staging, want: "3 NODE_ENV"},
		"in a file":       {base: shop + "env_files=-live.env\n" + web, overlay: staging, want: "2 RAILS_ENV"},
		"several": {
			base:    shop + "environment=P=%(here)s/a,DEBUG=False,DJANGO_SETTINGS_MODULE=a.live\n" + web,
			overlay: staging,
			want:    "2 DEBUG, 2 DJANGO_SETTINGS_MODULE",
		},
		"the same app":      {base: shop + node + web, overlay: shop + "environment=A=1", want: "2 NODE_ENV"},
		"only for prepare":  {base: shop + node + "prepare=a\n" + web, overlay: staging + web + node, want: "2 NODE_ENV"},
		"inherited":         {base: shop + node + web, overlay: shop + "keep=2"},
		"another value":     {base: shop + node + web, overlay: staging + "environment=NODE_ENV=development"},
		"moved to the app":  {base: shop + web + node, overlay: staging + node},
		"moved to programs": {base: shop + node + web, overlay: staging + web + node},
		"moved to a file":   {base: shop + "environment=RAILS_ENV=production\n" + web, overlay: staging + "env_files=live.env"},
		"turned off":        {base: shop + web + node, overlay: staging + web + "replicas=0"},
		"no production":     {base: shop + "environment=DEBUG=true,NODE_ENV=test,A=production\n" + web, overlay: staging},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			files := map[string]string{"a.conf": tt.base, "b.conf": tt.overlay, "live.env": "RAILS_ENV=production\n"}
			for name, text := range files {
				if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			app, err := ReadAppFile([]string{"a.conf", "b.conf"}, ".")
			if err != nil {
				t.Fatal(err)
			}
			dropped := regexp.MustCompile(`^a\.conf:(\d+): the overlay drops (\w+),.*`)
			var found []string
			for _, warning := range app.Warnings {
				found = append(found, dropped.ReplaceAllString(warning.String(), "$1 $2"))
			}
			if got := strings.Join(found, ", "); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
