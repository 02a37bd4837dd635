package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// deployShop copies the app's file and its binary into the folder app, and deploys that folder through a node.
func deployShop(ctx context.Context, bin, dir, app string, n *demoNode) error {
	if err := os.MkdirAll(app, 0o755); err != nil {
		return err
	}
	if err := copyAppFile(filepath.Join(dir, "shop"), app); err != nil {
		return err
	}
	client := filepath.Join(bin, "supervisorctl")
	for _, args := range [][]string{
		{"cp", filepath.Join(bin, "shop"), app},
		{client, "-c", n.configFile, "deploy", app},
	} {
		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		cmd.Stdout = os.Stdout
		cmd.Stderr = os.Stderr
		fmt.Println("$", cmd)
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("deploy the shop: %s: %w", args[0], err)
		}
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
