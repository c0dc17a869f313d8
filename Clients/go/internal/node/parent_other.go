//go:build !linux

package node

import "syscall"

func endsWithParent() *syscall.SysProcAttr { return nil }
