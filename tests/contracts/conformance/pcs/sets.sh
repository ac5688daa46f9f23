# Without stickiness, Pacemaker moves a running resource to an equally good node, and hb does not.
pcs resource defaults update resource-stickiness=1
pcs resource create one ocf:heartbeat:Dummy
pcs resource create two ocf:heartbeat:Dummy
pcs resource create three ocf:heartbeat:Dummy
pcs resource create four ocf:heartbeat:Dummy
pcs constraint order set one two sequential=false set three setoptions kind=Mandatory
pcs constraint colocation set one two three
pcs constraint colocation add four with one -INFINITY
pcs constraint colocation add four with two 10 id=near
pcs constraint colocation remove two four
pcs constraint order stop four then stop one symmetrical=false
pcs constraint order two then four kind=Serialize
pcs constraint remove order-two-four-Serialize
