// Package upgradegate lets requests delay an upgrade in place that would otherwise cut them off.
package upgradegate
