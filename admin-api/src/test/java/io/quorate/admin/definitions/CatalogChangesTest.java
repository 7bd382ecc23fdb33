package io.quorate.admin.definitions;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.rights.PasswordHash;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Of two administrators, ann has a password and ops has none. */
class CatalogChangesTest {
  private final CatalogBroker cluster = new CatalogBroker();
  private final CatalogChanges changes = new CatalogChanges(cluster.broker, Runnable::run);

  private static UserDefinition administrator(String name) {
    return UserItem.newUser(name).withTags(Set.of(UserDefinition.ADMINISTRATOR));
  }

  @BeforeEach
  void addUsers() {
    UserDefinition ann = administrator("ann").withPassword(PasswordHash.ofRandom("secret"));
    changes.make(new CatalogChange.PutUser(ann), false).join();
    changes.make(new CatalogChange.PutUser(administrator("ops")), false).join();
  }

  private void delete(UserDefinition caller, String... names) {
    changes
        .by(caller)
        .makeAll(List.of(names).stream().map(CatalogChange.DeleteUser::new).toList())
        .join();
  }

  private void assertKept(UserDefinition caller, String name) {
    assertThatThrownBy(() -> delete(caller, name)).hasMessageContaining("the last administrator");
  }

  @Test
  void aUserWithoutAPasswordCountsOnlyForItsOwnChanges() {
    assertKept(cluster.catalog.user("ann"), "ann");
    delete(cluster.catalog.user("ops"), "ann");
    assertKept(cluster.catalog.user("ops"), "ops");
  }

  @Test
  void aUserOfADirectoryKeepsTheLastRole() {
    UserDefinition person = UserDefinition.ofRoles("eve", List.of("ops"), cluster.catalog);
    delete(person, "ann");
    assertKept(person, "ops");
  }

  @Test
  void theUserOfATokenNeedsNoAdministratorInTheCatalog() {
    assertThatCode(() -> delete(administrator("ann"), "ann", "ops")).doesNotThrowAnyException();
  }
}
