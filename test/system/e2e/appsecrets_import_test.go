package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

func TestImportSecrets(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	installShopWithKey(h, userSections)
	h.Write("conf", strings.Replace(h.Read("conf"), "fleet=true\n", "fleet=true\naudit=true\n", 1))
	d := h.Start()
	ctl := newReplicaClient(t, h)
	awaitKey(h, "configured")

	const valid = "KEY=tiger-7Qx\n"
	tooMuch := valid
	for i := range 8 {
		tooMuch += fmt.Sprintf("K%d=%s\n", i, strings.Repeat("a", 64<<10))
	}
	for want, file := range map[string]string{
		"stdin:2: the line is not NAME=value":     valid + "tiger-7Qx\n",
		"stdin:2: the value has no closing quote": valid + "B='tiger-7Qx\n",
		"stdin:2: the name":                       valid + "tiger-7Qx==\n",
		"SUPERVISOR_*":                            valid + "SUPERVISOR_A=80\n",
		"stdin:2: the line has a zero byte":       valid + "B=\x00\n",
		"stdin:2: the line is not UTF-8":          valid + "B=tiger\xe9\n",
		"certificate":                             valid + "SUPVISORS_CERTIFICATE=tiger-7Qx\n",
		"512 KiB":                                 tooMuch,
		"no variables":                            "# tiger-7Qx\n",
	} {
		output, status := ctl.run("secret import shop -", file)
		if status != 1 || !strings.Contains(output, want) || strings.Contains(output, "tiger") {
			t.Errorf("got status %d and %q, want status 1 and %q without the value", status, output, want)
		}
	}
	var stored []ops.SecretInfo
	h.MustCall(&stored, "ops.secret_list", "shop")
	if len(stored) > 0 {
		t.Errorf("refused files have set %v", stored)
	}

	h.Write("env", "\ufeffKEY=first\r\nEMPTY=\r\nexport KEY=\"tiger-7Qx\r\n\\\"b\" # comment\r\nPORT=3000\r\n")
	operator := "-s " + h.URL() + " -u otto -p pw "
	ctl.want(operator+"secret import blog "+h.Path("env"), 1, "before its first deploy")
	output, _ := ctl.run(operator+"secret import shop "+h.Path("env"), "")
	has(t, "the result", output, "2 secrets set: EMPTY, KEY")
	has(t, "the result", output, "env:3: line 1 sets the same variable")
	has(t, "the result", output, "env:5: PORT is skipped")
	_, advice, _ := strings.Cut(output, "run: supervisorctl ")
	advice, _, _ = strings.Cut(advice, "\n")
	ctl.want(advice, 0, "web")
	awaitKey(h, "tiger-7Qx\n\"b")
	ctl.await("history", "secrets EMPTY, KEY")
	d.Stop()
	const want = "map[state/copies/replicas.json:-rw------- state/replicas.json:-rw-------]"
	files := filesWithSecret(h, "tiger-7Qx")
	delete(files, "env")
	if got := fmt.Sprint(files); got != want {
		t.Errorf("the files with the secret are %s, want %s", got, want)
	}
}
