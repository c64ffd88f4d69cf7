// Client drains a server and brings it back, with code that oapi-codegen has generated from the description.
package main

import (
	"context"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"time"
)

func main() {
	ctx, socket, service, server := context.Background(), os.Args[1], os.Args[2], os.Args[3]
	dial := func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) }
	client := must(NewClientWithResponses("http://director", WithHTTPClient(&http.Client{Transport: &http.Transport{DialContext: dial}})))

	refusal := must(client.DrainServerWithResponse(ctx, DrainRequest{Service: service, Server: "rs1"})).JSONDefault
	fmt.Println(refusal.Code, *refusal.Field)

	state := must(client.DrainServerWithResponse(ctx, DrainRequest{Service: service, Server: server, Reason: new("new disk")})).JSON200
	fmt.Println("weight", state.Weight, "left", state.Left)
	for state.Left > 0 {
		time.Sleep(100 * time.Millisecond)
		state = must(client.GetDrainWithResponse(ctx, &GetDrainParams{Service: service, Server: server})).JSON200
	}
	overrides := *must(client.ListOverridesWithResponse(ctx)).JSON200
	fmt.Println("empty, for a", *overrides[0].Reason)

	state = must(client.UndrainServerWithResponse(ctx, &UndrainServerParams{Service: service, Server: server})).JSON200
	fmt.Println("weight", state.Weight)
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
