package io.quorate.raftqueue.cluster;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.StandardOpenOption;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.stream.StreamSupport;

/** The real file system, which calls a test before each write, move and deletion. */
final class WatchedFiles extends FileSystemProvider {
  private static final FileSystem SYSTEM = FileSystems.getDefault();
  private static final FileSystemProvider REAL = SYSTEM.provider();

  interface Listener {
    void beforeChange() throws IOException;
  }

  private final Listener listener;
  private final FileSystem system = new WatchedSystem();

  private WatchedFiles(Listener listener) {
    this.listener = listener;
  }

  /** Returns a path to the same file. The listener sees the changes by it and by its relatives. */
  static Path watch(Path real, Listener listener) {
    return new WatchedFiles(listener).wrap(real);
  }

  private Path wrap(Path real) {
    return (Path)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {Path.class}, new WatchedPath(real, this));
  }

  private static Path real(Path path) {
    return Proxy.isProxyClass(path.getClass())
        ? ((WatchedPath) Proxy.getInvocationHandler(path)).real()
        : path;
  }

  private record WatchedPath(Path real, WatchedFiles files) implements InvocationHandler {
    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Exception {
      Object[] passed =
          Arrays.stream(arguments == null ? new Object[0] : arguments)
              .map(argument -> argument instanceof Path path ? WatchedFiles.real(path) : argument)
              .toArray();
      Object result = method.invoke(real, passed);
      if (result instanceof FileSystem) {
        return files.system;
      }
      return result instanceof Path path ? files.wrap(path) : result;
    }
  }

  @Override
  public FileChannel newFileChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    if (options.contains(StandardOpenOption.WRITE)) {
      listener.beforeChange();
    }
    return REAL.newFileChannel(real(path), options, attributes);
  }

  @Override
  public SeekableByteChannel newByteChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return newFileChannel(path, options, attributes);
  }

  @Override
  public void createDirectory(Path directory, FileAttribute<?>... attributes) throws IOException {
    listener.beforeChange();
    REAL.createDirectory(real(directory), attributes);
  }

  @Override
  public void delete(Path path) throws IOException {
    REAL.readAttributes(real(path), BasicFileAttributes.class); // a missing file is no change
    listener.beforeChange();
    REAL.delete(real(path));
  }

  @Override
  public void copy(Path source, Path target, CopyOption... options) throws IOException {
    listener.beforeChange();
    REAL.copy(real(source), real(target), options);
  }

  @Override
  public void move(Path source, Path target, CopyOption... options) throws IOException {
    listener.beforeChange();
    REAL.move(real(source), real(target), options);
  }

  @Override
  public DirectoryStream<Path> newDirectoryStream(
      Path directory, DirectoryStream.Filter<? super Path> filter) throws IOException {
    DirectoryStream<Path> paths = REAL.newDirectoryStream(real(directory), filter);
    return new DirectoryStream<>() {
      @Override
      public Iterator<Path> iterator() {
        return StreamSupport.stream(paths.spliterator(), false).map(path -> wrap(path)).iterator();
      }

      @Override
      public void close() throws IOException {
        paths.close();
      }
    };
  }

  @Override
  public String getScheme() {
    return REAL.getScheme();
  }

  @Override
  public FileSystem newFileSystem(URI uri, Map<String, ?> settings) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileSystem getFileSystem(URI uri) {
    return system;
  }

  @Override
  public Path getPath(URI uri) {
    return wrap(REAL.getPath(uri));
  }

  @Override
  public boolean isSameFile(Path one, Path other) throws IOException {
    return REAL.isSameFile(real(one), real(other));
  }

  @Override
  public boolean isHidden(Path path) throws IOException {
    return REAL.isHidden(real(path));
  }

  @Override
  public FileStore getFileStore(Path path) throws IOException {
    return REAL.getFileStore(real(path));
  }

  @Override
  public void checkAccess(Path path, AccessMode... modes) throws IOException {
    REAL.checkAccess(real(path), modes);
  }

  @Override
  public <V extends FileAttributeView> V getFileAttributeView(
      Path path, Class<V> type, LinkOption... options) {
    return REAL.getFileAttributeView(real(path), type, options);
  }

  @Override
  public <A extends BasicFileAttributes> A readAttributes(
      Path path, Class<A> type, LinkOption... options) throws IOException {
    return REAL.readAttributes(real(path), type, options);
  }

  @Override
  public Map<String, Object> readAttributes(Path path, String names, LinkOption... options)
      throws IOException {
    return REAL.readAttributes(real(path), names, options);
  }

  @Override
  public void setAttribute(Path path, String name, Object value, LinkOption... options)
      throws IOException {
    REAL.setAttribute(real(path), name, value, options);
  }

  private final class WatchedSystem extends FileSystem {
    @Override
    public FileSystemProvider provider() {
      return WatchedFiles.this;
    }

    @Override
    public void close() {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public boolean isReadOnly() {
      return false;
    }

    @Override
    public String getSeparator() {
      return SYSTEM.getSeparator();
    }

    @Override
    public Iterable<Path> getRootDirectories() {
      return SYSTEM.getRootDirectories();
    }

    @Override
    public Iterable<FileStore> getFileStores() {
      return SYSTEM.getFileStores();
    }

    @Override
    public Set<String> supportedFileAttributeViews() {
      return SYSTEM.supportedFileAttributeViews();
    }

    @Override
    public Path getPath(String first, String... more) {
      return wrap(SYSTEM.getPath(first, more));
    }

    @Override
    public PathMatcher getPathMatcher(String pattern) {
      return SYSTEM.getPathMatcher(pattern);
    }

    @Override
    public UserPrincipalLookupService getUserPrincipalLookupService() {
      return SYSTEM.getUserPrincipalLookupService();
    }

    @Override
    public WatchService newWatchService() {
      throw new UnsupportedOperationException();
    }
  }
}
