package main

import (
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
	client := filepath.Join(bin, "supervisorctl")
	for _, args := range [][]string{
		{"cp", filepath.Join(dir, "shop", "supvisors.conf"), filepath.Join(bin, "shop"), app},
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
