package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// turnTimeout bounds a turn with its answers, events and renewals.
const turnTimeout = 30 * time.Second

// takeTurns prints "ready". Each SIGUSR1 then starts a turn, after which it prints the turn's number and its result as JSON. Between
// two turns the connections and streams stay open. It returns at SIGTERM. The watchdog runs only during a turn.
func takeTurns(watchdog *time.Timer, turn func() any) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGUSR1, syscall.SIGTERM)
	watchdog.Stop()
	fmt.Println("ready")
	for number := 1; <-signals == syscall.SIGUSR1; number++ {
		watchdog.Reset(turnTimeout)
		result, _ := json.Marshal(turn())
		watchdog.Stop()
		fmt.Printf("%d %s\n", number, result)
	}
}
