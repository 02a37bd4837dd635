package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/charmbracelet/x/term"
)

// deployShop copies the app's file and its binary into the folder app, and deploys that folder through a node.
func deployShop(ctx context.Context, bin, dir, app string, n *demoNode) error {
	if err := os.MkdirAll(app, 0o755); err != nil {
		return err
	}
	if err := copyAppFile(filepath.Join(dir, "shop"), app); err != nil {
		return err
	}
	if out, err := exec.CommandContext(ctx, "cp", filepath.Join(bin, "shop"), app).CombinedOutput(); err != nil {
		return fmt.Errorf("copy the shop: %w: %s", err, out)
	}
	deploy := exec.CommandContext(ctx, filepath.Join(bin, "supervisorctl"), "-c", n.configFile, "deploy", app)
	fmt.Println("$", deploy)
	// Without a terminal, deploy prints the shop's address without its port, which would mislead the user. The demo
	// therefore shows that output only after a failure.
	var forScripts bytes.Buffer
	deploy.Stdout = &forScripts
	if term.IsTerminal(os.Stdout.Fd()) {
		deploy.Stdout = os.Stdout
	}
	deploy.Stderr = os.Stderr
	if err := deploy.Run(); err != nil {
		fmt.Print(forScripts.String())
		return fmt.Errorf("deploy the shop: %w", err)
	}
	return nil
}

// copyAppFile copies supvisors.conf between two folders. If the demo runs as root, the copy gets user=root, because
// the nodes would otherwise create an account for the app on this host. Nodes without root would warn of that option.
func copyAppFile(from, to string) error {
	const name = "supvisors.conf"
	text, err := os.ReadFile(filepath.Join(from, name))
	if err != nil {
		return err
	}
	if os.Geteuid() == 0 {
		text = bytes.Replace(text, []byte("[app:shop]"), []byte("[app:shop]\nuser=root"), 1)
	}
	return os.WriteFile(filepath.Join(to, name), text, 0o644)
}
