"""Imitates vCenter's REST API on port 443, and that of Proxmox VE on port 8006."""
import base64, http.server, json, re, ssl, subprocess, threading, urllib.parse

PASSWORD = open("/etc/hypervisor-password").read().rstrip("\n")
FIELDS = ("host", "name", "uuid", "mac", "id")
ACTIONS = {"start": "on", "stop": "off"}


def guests():
    return [dict(zip(FIELDS, line.split())) for line in open("/etc/guests")]


def power(action, guest):
    return subprocess.run(["power", action, guest["host"]]).returncode == 0


def by_id(number):
    return next(one for one in guests() if one["id"] == number)


def vsphere(path, query, headers, form):
    if path == "/rest/com/vmware/cis/session":
        login = base64.b64decode(headers.get("Authorization", " ").split(" ")[1]).decode()
        return {"value": "session"} if login == "hb@vsphere.local:" + PASSWORD else None
    if headers.get("vmware-api-session-id") != "session":
        return None
    if path == "/rest/vcenter/vm":
        return {"value": [
            {"vm": "vm-" + one["id"], "name": one["name"],
             "power_state": "POWERED_ON" if power("status", one) else "POWERED_OFF"}
            for one in guests() if one["name"] in query.get("filter.names", [one["name"]])]}
    number, action = re.fullmatch(r"/rest/vcenter/vm/vm-(\d+)(?:/power/(\w+))?", path).groups()
    guest = by_id(number)
    if action:
        return {"value": power(ACTIONS[action], guest)}
    return {"value": {"identity": {"bios_uuid": guest["uuid"]},
                      "nics": [{"key": "4000", "value": {"mac_address": guest["mac"]}}]}}


def proxmox(path, query, headers, form):
    def summary(guest):
        return {"vmid": int(guest["id"]), "name": guest["name"], "type": "qemu", "node": "pve",
                "status": "running" if power("status", guest) else "stopped"}

    path = path[len("/api2/json/"):]
    if path == "access/ticket":
        if form != {"username": ["root@pam"], "password": [PASSWORD]}:
            return None
        return {"data": {"ticket": "ticket", "CSRFPreventionToken": "token"}}
    if "PVEAuthCookie=ticket" not in headers.get("Cookie", ""):
        return None
    if path == "nodes":
        return {"data": [{"node": "pve"}]}
    if path in ("cluster/resources", "nodes/pve/qemu"):
        return {"data": [summary(one) for one in guests()]}
    number, action = re.fullmatch(r"nodes/pve/qemu/(\d+)/(?:status/)?(\w+)", path).groups()
    guest = by_id(number)
    if action == "config":
        return {"data": {"smbios1": "uuid=" + guest["uuid"], "cores": 2,
                         "net0": "virtio=%s,bridge=vmbr0" % guest["mac"].upper()}}
    return {"data": summary(guest) if action == "current" else power(ACTIONS[action], guest)}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        api = vsphere if url.path.startswith("/rest/") else proxmox
        reply = api(url.path, urllib.parse.parse_qs(url.query), self.headers,
                    urllib.parse.parse_qs(body))
        self.send_response(401 if reply is None else 200)
        content = b"" if reply is None else json.dumps(reply).encode()
        self.send_header("Content-Length", len(content))
        self.end_headers()
        self.wfile.write(content)

    do_POST = do_DELETE = do_GET


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("/etc/hypervisor.crt", "/etc/hypervisor.key")
for port in (443, 8006):
    server = http.server.ThreadingHTTPServer(("", port), Handler)
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever).start()
