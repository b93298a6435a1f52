// Usage: java Handshake.java DIRECTORY HOST PORT. Connects to the port on 127.0.0.1 as root, expects HOST there, and prints the answer.
import java.io.FileInputStream;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import javax.net.ssl.*;

class Handshake {
  public static void main(String[] args) throws Exception {
    var password = Files.readString(Path.of(args[0], "admin/root.p12-password")).trim().toCharArray();
    var keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(KeyStore.getInstance(Path.of(args[0], "admin/root.p12").toFile(), password), password);
    var cas = KeyStore.getInstance("PKCS12");
    cas.load(null, null);
    cas.setCertificateEntry("ca", CertificateFactory.getInstance("X.509").generateCertificate(new FileInputStream(args[0] + "/ca.crt")));
    var trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(cas);
    var context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    int port = Integer.parseInt(args[2]);
    var socket = (SSLSocket) context.getSocketFactory().createSocket(new Socket("127.0.0.1", port), args[1], port, true);
    var parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    System.out.println(new String(socket.getInputStream().readAllBytes()));
  }
}
